import Base
import JSON
import MonitoringCore
import Testing

@Suite struct `A notification` {
  /// The fields and the fingerprint are those that Alertmanager 0.25 sent for the same alert.
  @Test func `a notification has Alertmanager's format`() throws {
    let message = try #require(try RulerRig(rules: "{alert: X, expr: 1}").posts.first?.body)
    let fields = [
      "receiver", "status", "alerts", "groupLabels", "commonLabels", "commonAnnotations",
      "externalURL", "version", "groupKey", "truncatedAlerts",
    ]
    #expect(message.object?.members.map(\.name) == fields)
    #expect(message["alerts"]?[0]?["fingerprint"]?.string == "d2aeefc389ca7746")
  }

  @Test func `notifications are retried with backoff, in order, and across a restart`() throws {
    let rig = try RulerRig()
    rig.response = .status(503)
    try rig.advance(2, load: ["a": 2])
    try rig.advance(8, load: ["a": 0])
    #expect(rig.posts.map(\.second) == [1, 2, 4, 8] && rig.reportedErrors.count == 1)
    rig.response = .status(200)
    try rig.restart()
    try rig.advance(20)
    #expect(rig.postSummaries.dropFirst(4) == ["10: a firing", "10: a resolved"])
  }

  @Test func `a notification is not repeated after downtime during which the samples expire`()
    throws
  {
    let rig = try RulerRig()
    try rig.advance(2, load: ["a": 2, "b": 2])
    try rig.restart(after: 998)
    try rig.advance(130, load: ["a": 2])
    #expect(rig.postSummaries == ["1: a firing", "1: b firing", "1120: b resolved"])
  }

  @Test(arguments: 1...10 as ClosedRange<UInt64>)
  func `each change is notified exactly once despite failures`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    let rig = try RulerRig()
    var delivered: [JSONValue?] = []
    for iteration in 0..<120 {
      let (isUp, before) = (
        iteration >= 50 || random.randomBool(Probability(1, in: 2)), rig.posts.count
      )
      rig.response = isUp ? .status(204) : .failure(reason: "refused")
      if random.randomBool(Probability(1, in: 5)) { try rig.restart() }
      try rig.advance(1, load: ["a": iteration < 50 && iteration % 10 < 5 ? 2 : 0])
      if isUp { delivered += rig.posts[before...].map { $0.body["status"] } }
    }
    #expect(delivered == (0..<10).map { $0.isMultiple(of: 2) ? "firing" : "resolved" })
  }

  @Test func `a notification follows the routes and contains a complete group`() throws {
    let receivers = """
      route:
        receiver: nobody
        routes:
        - {receiver: team, groupBy: [alertname], continue: true,
           matchers: [{name: host, matchType: "=~", value: "a|b"}]}
        - {receiver: pager, repeatInterval: 3s, matchers: [{name: host, value: b}]}
        - {receiver: team, matchers: [{name: host, value: b}]}
      receivers:
      - {name: nobody, pagerdutyConfigs: []}
      - {name: team, webhookConfigs: [{url: "http://team"}]}
      - {name: pager, webhookConfigs: [{url: "http://pager", sendResolved: false}]}
      """
    let rig = try RulerRig(receivers: receivers)
    try rig.advance(4, load: ["a": 2, "b": 2, "c": 2])
    try rig.advance(4, load: ["b": 0])
    #expect(
      rig.postSummaries == [
        "1: b firing", "1: a firing b firing", "4: b firing", "5: a firing b resolved",
      ])
    #expect(rig.reportedErrors.map { $0.contains("pagerdutyConfigs: is not supported") } == [true])
  }

  @Test(arguments: [("shop", 1), ("bank", 1), ("keelson-monitoring", 1), ("other", 0)])
  func `a notification is sent only to the receivers of the affected namespaces`(
    namespace: String, count: Int
  ) throws {
    let rig = try RulerRig()
    try rig.apply(rules: "{alert: A, expr: 1, labels: {namespace: bank}}", in: namespace)
    #expect(rig.posts.count == count)
  }

  @Test func `an Alertmanager receiver is sent the firing alerts every minute`() throws {
    let rig = try RulerRig(
      receivers: RulerRig.receivers.replacing("//team", with: "//a/api/v2/alerts"))
    try rig.advance(70, load: ["a": 2])
    #expect(rig.postSummaries == ["1: a firing", "61: a firing"] && rig.posts[0].body.array != nil)
  }

  @Test(arguments: ["", "{", #"{"version":2}"#, #"{"version":1,"groups":{"a":{"b":[{}]}}}"#])
  func `a corrupt file of saved alerts is rejected`(text: String) {
    #expect(throws: (any Error).self) { try SavedAlerts(Bytes(text)) }
  }

  @Test func `a notification links to the monitoring server, even after a restart`() throws {
    let rig = try RulerRig(rules: "{alert: A, expr: load > 1, labels: {at: '{{ externalURL }}'}}")
    try rig.advance(1, load: ["a": 2])
    try rig.advance(0, load: [:])
    try rig.restart(after: 998)
    try rig.advance(130)
    #expect(rig.posts.count == 2)
    for (_, message) in rig.posts {
      let link = message["alerts"]?[0]?["generatorURL"]?.string
      #expect(link == "http://monitor/graph?g0.expr=load+%3E+1&g0.tab=1")
      #expect(message["externalURL"]?.string == "http://monitor")
      #expect(message["commonLabels"]?["at"]?.string == "http://monitor")
    }
  }
}
