import Base
import JSON
import MonitoringCore
import Testing

private func silence(
  _ spec: String = "matchers: [{name: alertname, value: Busy}], duration: 10s",
  in namespace: String = "shop", id: String = "id"
) throws -> JSONValue {
  let metadata: JSONValue = [
    "name": .string(id), "namespace": .string(namespace), "uid": .string(id),
    "creationTimestamp": "1970-01-01T00:00:00Z",
  ]
  return [
    "metadata": metadata, "spec": try YAMLDocument.documents(in: Bytes("{\(spec)}"))[0].value,
  ]
}

@Suite struct `A silence` {
  @Test func `a silence delays matching alerts until it ends, across a restart`() throws {
    let rig = try RulerRig()
    try rig.apply(silences: [silence("matchers: [{name: host, value: a}], duration: 5s")])
    try rig.advance(2, load: ["a": 2, "b": 2])
    let alerts = rig.ruler.alertsPage(now: 2000)["alerts"]?.array
    #expect(alerts?.map { $0["silencedBy"]?.text() } == [#"["id"]"#, nil])
    try rig.restart()
    try rig.advance(8)
    #expect(rig.postSummaries == ["1: b firing", "5: a firing"])
  }

  @Test func `a silence neither resolves a sent alert nor hides its resolution`() throws {
    let rig = try RulerRig()
    try rig.advance(2, load: ["a": 2, "b": 2])
    try rig.apply(silences: [silence()])
    try rig.restart()
    try rig.advance(2)
    try rig.advance(10, load: ["a": 2, "b": 0])
    #expect(rig.postSummaries.dropFirst(2) == ["5: b resolved", "10: a firing"])
  }

  /// The rule is in `shop`, and its alert is about `bank`.
  @Test(arguments: [
    ("shop", "shop", 0), ("keelson-monitoring", "shop", 0), ("other", "shop", 1),
    ("bank", "shop", 1), ("bank", "bank", 0), ("other", "keelson-monitoring", 1),
  ])
  func `a silence covers only its namespace`(owner: String, receiver: String, count: Int) throws {
    let rig = try RulerRig()
    try rig.apply(silences: [silence(in: owner)])
    try rig.apply(rules: "{alert: Busy, expr: 1, labels: {namespace: bank}}", in: receiver)
    #expect(rig.posts.count == count)
  }

  /// The alert is about `bank`. The rule and the receiver are in the namespace `owner`.
  @Test(arguments: ["shop", "bank", "keelson-monitoring"], ["shop", "bank", "keelson-monitoring"])
  func `only its owner or an administrator silences a rule for the owner`(
    owner: String, silencer: String
  ) throws {
    let rig = try RulerRig(rules: "")
    let rule = "groups: [{name: a, rules: [{alert: Busy, expr: 1, labels: {namespace: bank}}]}]"
    try rig.apply(silences: [silence(in: silencer)])
    try rig.handle(.rules([RulerRig.object(rule, in: owner)]))
    try rig.handle(.configurations([RulerRig.object(RulerRig.receivers, in: owner)]))
    let isSilenced = [owner, "keelson-monitoring"].contains(silencer)
    #expect(rig.posts.isEmpty == isSilenced)

    let request = try #require(
      AlertmanagerRequest(
        method: "GET", path: "/api/v2/alerts", parameters: [], body: Bytes(), namespace: owner))
    let listed = try JSONValue(parsing: rig.ruler.alertsResponse(to: request, now: 0).body)
    #expect(listed[0]?["status"]?["state"]?.string == (isSilenced ? "suppressed" : "active"))
  }

  @Test(arguments: ["a", "z"])
  func `a team cannot silence an alert by defining a copy of it`(team: String) throws {
    let rig = try RulerRig(rules: "")
    let rule = "groups: [{name: a, rules: [{alert: Busy, expr: 1}]}]"
    try rig.apply(silences: [silence(in: team)])
    try rig.handle(.rules([team, "shop"].map { try RulerRig.object(rule, in: $0) }))
    try rig.handle(.configurations([RulerRig.object(RulerRig.receivers, in: "keelson-monitoring")]))
    let receivers = rig.posts.map { $0.body["receiver"]?.string }
    #expect(receivers.contains("keelson-monitoring/one/team"))
  }

  @Test(arguments: [
    ("matchers: [{name: a, value: ''}], duration: 1h", "must not match the empty string"),
    ("matchers: [{name: a, value: '[', matchType: '=~'}], duration: 1h", "matchers[0].value"),
    ("matchers: [{name: host, value: a}]", "either endsAt or duration"),
  ])
  func `an invalid silence is reported and ignored`(spec: String, message: String) throws {
    let rig = try RulerRig()
    try rig.apply(silences: [silence(spec)])
    try rig.advance(1, load: ["a": 2])
    #expect(rig.postSummaries == ["1: a firing"])
    #expect(rig.reportedErrors.map { $0.contains(message) } == [true])
  }

  @Test func `an expired silence is obsolete after five days`() throws {
    let rig = try RulerRig()
    try rig.apply(silences: [silence()])
    let end: Int64 = 10_000 + 5 * 86_400_000
    #expect(rig.ruler.obsoleteSilencePaths(now: end - 1) == [])
    let path = "/apis/keelson.dev/v1/namespaces/shop/silences/id"
    #expect(rig.ruler.obsoleteSilencePaths(now: end) == [path])
  }
}

@Suite struct `The Alertmanager API` {
  private func request(
    _ method: String, _ path: String, filter: String? = nil, body: String = "",
    in namespace: String? = "shop"
  ) throws -> AlertmanagerRequest {
    try #require(
      AlertmanagerRequest(
        method: method, path: "/api/v2/" + path, parameters: filter.map { [("filter", $0)] } ?? [],
        body: Bytes(body), namespace: namespace))
  }

  /// Returns the action of a request at the time 2 s, when one silence is active.
  private func summary(of request: AlertmanagerRequest) throws -> String {
    switch request.action(among: [try silence()], now: 2000) {
    case .respond(let response): "\(response.status) \(response.body.text)"
    case .create(let object, let path): "create \(path) \(object.text())"
    case .patch(let patch, let path): "patch \(path) \(patch.text())"
    }
  }

  @Test func `a posted silence becomes an object in the request's namespace`() throws {
    let body = """
      {"comment": "hi", "createdBy": "me", "startsAt": "1970-01-01T00:00:00.000Z",
       "endsAt": "1970-01-01T01:00:00.000Z",
       "matchers": [{"name": "a", "value": "b"},
                    {"name": "c", "value": "d", "isEqual": false, "isRegex": true}]}
      """
    let post = try request("POST", "silences", body: body)
    let text = try summary(of: post)
    #expect(post.verb == "create")
    #expect(text.hasPrefix(bytes: "create /apis/keelson.dev/v1/namespaces/shop/silences "))
    #expect(text.contains(#""matchType":"!~""#) && !text.contains("duration"))
    #expect(text.contains(#""startsAt":"1970-01-01T00:00:02.000Z""#))
  }

  @Test(arguments: ["", "[]", "{}", #"{"startsAt": "1970-01-01T00:00:00Z", "endsAt": "soon"}"#])
  func `an invalid silence is rejected`(body: String) throws {
    #expect(try summary(of: request("POST", "silences", body: body)).hasPrefix(bytes: "400 "))
  }

  @Test func `a silence beyond the namespace's limit is not listed as active`() throws {
    let silences = try (100...300).map { try silence(id: "\($0)") }
    let action = try request("GET", "silences").action(among: silences, now: 0)
    let body = if case .respond(let response) = action { response.body } else { Bytes() }
    let states = try JSONValue(parsing: body).array?.map { $0["status"]?["state"]?.string }
    #expect(states == Array(repeating: "active", count: 200) + ["pending"])
  }

  @Test func `only a listed silence can be expired`() throws {
    let text = try summary(of: request("DELETE", "silence/id"))
    #expect(text.contains(#""endsAt":"1970-01-01T00:00:02.000Z","duration":null"#))
    #expect(try summary(of: request("DELETE", "silence/other")).hasPrefix(bytes: "404 "))
  }

  @Test(arguments: [
    ("alertname=Busy", "200 [{"), (#"alertname="Busy""#, "200 [{"), ("alertname=~Busy", "200 []"),
    ("Busy", "400 "),
  ])
  func `a filter selects the silences with that matcher`(filter: String, start: String) throws {
    #expect(try summary(of: request("GET", "silences", filter: filter)).hasPrefix(bytes: start))
  }

  @Test(arguments: [("shop", 1), ("keelson-monitoring", 1), ("other", 0)])
  func `a namespace lists only its own alerts`(namespace: String, count: Int) throws {
    let rig = try RulerRig(rules: "{alert: Busy, expr: 1}")
    try rig.apply(silences: [silence()])
    let response = rig.ruler.alertsResponse(to: try request("GET", "alerts", in: namespace), now: 0)
    let states = try JSONValue(parsing: response.body).array?.map { $0["status"]?["state"]?.string }
    #expect(states == Array(repeating: "suppressed", count: count))
  }
}
