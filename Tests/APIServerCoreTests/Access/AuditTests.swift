import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

@Suite struct `The audit log` {
  private let scenario = RBACScenario()
  private static let maps = "/api/v1/namespaces/w/configmaps"
  private static let map: JSONValue = [
    "kind": "ConfigMap", "metadata": ["name": "a"], "data": ["k": "u"],
  ]

  private static func policy(_ text: String) throws(JSONFieldError) -> AuditPolicy {
    try AuditPolicy(parsing: Bytes("apiVersion: audit.k8s.io/v1\nkind: Policy\n" + text))
  }

  private func server(_ text: String) throws -> APIHarnessServer {
    let policy = try Self.policy(text)
    return scenario.harness.startServer { $0.auditPolicy = policy }
  }

  private func events(_ server: APIHarnessServer) -> [JSONValue] {
    server.auditEvents.compactMap { try? JSONValue(parsing: $0.jsonLine()) }
  }

  @Test func `the log records who did what under the audit ID that the client receives`() throws {
    let server = try server("rules: [{level: Metadata}]")
    let fields: HeaderFields = ["user-agent": "test", "x-forwarded-for": "192.0.2.7, nonsense"]
    var request = APIRequest(
      method: "POST", target: Self.maps + "?fieldManager=m", fields: fields,
      body: Bytes(Self.map.text()))
    (request.certificate, request.address) = (.administrator, "192.0.2.1")
    let id = server.begin(request)
    let auditID = try #require(server.responses[id]?.fields["audit-id"]).text
    #expect(events(server).map { $0["stage"] } == ["RequestReceived", "ResponseComplete"])
    let expected: JSONValue = [
      "kind": "Event", "apiVersion": "audit.k8s.io/v1", "level": "Metadata",
      "auditID": .string(auditID), "stage": "ResponseComplete",
      "requestURI": "/api/v1/namespaces/w/configmaps?fieldManager=m", "verb": "create",
      "user": ["username": "admin", "groups": ["system:masters", "system:authenticated"]],
      "sourceIPs": ["192.0.2.7", "192.0.2.1"], "userAgent": "test",
      "objectRef": ["resource": "configmaps", "namespace": "w", "name": "a", "apiVersion": "v1"],
      "responseStatus": ["metadata": [:], "code": 201],
      "requestReceivedTimestamp": "2024-01-02T03:04:05.000000Z",
      "stageTimestamp": "2024-01-02T03:04:05.000000Z",
      "annotations": ["authorization.k8s.io/decision": "allow", "authorization.k8s.io/reason": ""],
    ]
    #expect(events(server).last == expected)
  }

  @Test func `nothing is logged without a policy`() {
    #expect(scenario.harness.send("GET", Self.maps).fields["audit-id"] == nil)
    #expect(scenario.harness.server.auditEvents.isEmpty)
  }

  @Test(arguments: [
    ("users: [admin]", [true, true, true, true]),
    ("userGroups: [team]", [false, false, false, false]),
    ("verbs: [list]", [true, false, false, false]),
    ("namespaces: [w]", [true, true, false, false]),
    ("namespaces: ['']", [false, false, true, false]),
    ("resources: [{group: ''}]", [true, true, true, false]),
    ("resources: [{group: apps}]", [false, false, false, false]),
    ("resources: [{resources: [pods]}]", [true, false, false, false]),
    ("resources: [{resources: ['pods/*']}]", [true, true, false, false]),
    ("resources: [{resources: ['*/status']}]", [false, true, false, false]),
    ("resources: [{resources: [nodes], resourceNames: [n1]}]", [false, false, true, false]),
    ("nonResourceURLs: ['/ver*']", [false, false, false, true]),
  ])
  func `the log contains the requests that a rule matches`(rule: String, logged: [Bool]) throws {
    let server = try server("rules: [{level: Metadata, \(rule)}]")
    let paths = [
      "/api/v1/namespaces/w/pods", "/api/v1/namespaces/w/pods/p/status", "/api/v1/nodes/n1",
      "/version",
    ]
    for path in paths { server.send("GET", path) }
    #expect(paths.map { events(server).map { $0["requestURI"]?.string }.contains($0) } == logged)
  }

  @Test func `the first matching rule determines which bodies are logged`() throws {
    let server = try server(
      """
      omitStages: [RequestReceived]
      omitManagedFields: true
      rules:
      - {level: None, verbs: [delete]}
      - {level: Request, verbs: [patch]}
      - {level: RequestResponse, verbs: [get], omitManagedFields: false}
      - {level: RequestResponse}
      """)
    server.send("POST", Self.maps, body: Self.map)
    server.send(
      "PATCH", Self.maps + "/a", fields: ["content-type": "application/merge-patch+json"],
      body: ["data": ["k": "v"]])
    server.send("GET", Self.maps + "/a", fields: ["accept": "application/vnd.kubernetes.protobuf"])
    server.send("GET", Self.maps)
    server.send("DELETE", Self.maps + "/a")
    let all = events(server)
    try #require(all.map { $0["verb"] } == ["create", "patch", "get", "list"])
    #expect(all[0]["requestObject"] == Self.map)
    #expect(all[0]["responseObject"]?["metadata"]?["uid"] != nil)
    #expect(all[1]["requestObject"] == ["data": ["k": "v"]] && all[1]["responseObject"] == nil)
    #expect(all[2]["responseObject"]?["metadata"]?["managedFields"] != nil)
    let listed = try #require(all[3]["responseObject"]?["items"]?[0])
    #expect(listed["data"] == ["k": "v"] && listed["metadata"]?["managedFields"] == nil)
  }

  @Test func `the log includes a list response that was streamed in chunks`() throws {
    for number in 0..<200 {
      scenario.create(
        Self.maps, ["kind": "ConfigMap", "metadata": ["name": .string("m\(number)")]])
    }
    let server = try server("rules: [{level: RequestResponse}]")
    server.send("GET", Self.maps)
    #expect(events(server).last?["responseObject"]?["items"]?.array?.count == 200)
  }

  @Test func `the log records rejections with the impersonated user`() throws {
    let server = try server("omitStages: [RequestReceived]\nrules: [{level: Metadata}]")
    server.send("GET", Self.maps, fields: ["impersonate-user": "bob"])
    server.send("GET", Self.maps, user: .alice, fields: ["impersonate-user": "bob"])
    server.send("GET", Self.maps, user: nil, fields: ["authorization": "Bearer wrong"])
    server.send("BREW", "/coffee")
    let all = events(server)
    try #require(all.map { $0["responseStatus"]?["code"] } == [403, 403, 401, 404])
    #expect(all.map { $0["user"]?["username"] } == ["admin", "alice", nil, "admin"])
    #expect(all.map { $0["impersonatedUser"]?["username"] } == ["bob", nil, nil, nil])
    #expect(all[0]["annotations"]?["authorization.k8s.io/decision"] == "forbid")
    #expect(all[0]["responseStatus"]?["reason"] == "Forbidden")
    #expect(all[2]["stage"] == "ResponseStarted")
  }

  @Test func `a watch is logged at its start and at its end`() throws {
    let server = try server("rules: [{level: RequestResponse}]")
    let watch = server.begin("GET", Self.maps + "?watch=1")
    #expect(events(server).map { $0["stage"] } == ["RequestReceived", "ResponseStarted"])
    scenario.create(Self.maps, Self.map)
    scenario.harness.advance(.seconds(5))
    server.inject(.closed(watch))
    let last = events(server).last
    #expect(last?["stage"] == "ResponseComplete" && last?["responseObject"] == nil)
    #expect(last?["stageTimestamp"] == "2024-01-02T03:04:10.000000Z")
  }

  @Test func `a write is logged even if its client disconnects before the response`() throws {
    let server = try server("rules: [{level: Request}]")
    server.holds = { _ in true }
    server.inject(.closed(server.begin("POST", Self.maps, body: Self.map)))
    #expect(events(server).last?["requestObject"] == Self.map)
    #expect(events(server).last?["responseStatus"]?["message"] == "Connection closed early")
  }

  @Test(arguments: [
    ("rules: []", "rules: expected at least one rule"),
    ("rules: [{level: All}]", #"rules[0].level: "All" is not one of None, Metadata"#),
    ("rules: [{level: None, user: [a]}]", "rules[0].user: unknown field"),
    ("rules: [{level: None, verbs: get}]", "rules[0].verbs: expected a list"),
    ("rules: [{level: None, omitStages: [Done]}]", #"rules[0].omitStages: "Done" is not one of"#),
    ("rules: [{level: None, nonResourceURLs: ['/a*b']}]", "rules[0].nonResourceURLs: expected"),
    (
      "rules: [{level: None, resources: [{resourceNames: [a]}]}]", "rules[0].resources[0].resourceN"
    ),
  ])
  func `an invalid policy is rejected`(text: String, message: String) {
    let error = #expect(throws: JSONFieldError.self) { try Self.policy(text) }
    #expect(error?.description.hasPrefix(message) == true, "\(String(describing: error))")
  }

  @Test func `rotation retains the newest backups and ignores other files`() {
    let now = WallTime(milliseconds: APIHarness.epoch)
    #expect(
      AuditRotation.backupName(of: "audit.log", at: now) == "audit-2024-01-02T03-04-05.000.log")
    let old = ["2024-01-01", "2023-12-01", "2023-12-30"].map { "audit-\($0)T00-00-00.000.log" }
    let names = old + ["audit.log", "audit-notes.log", "other-2020-01-01T00-00-00.000.log"]
    var rotation = AuditRotation()
    #expect(rotation.expiredBackups(of: "audit.log", among: names, at: now) == [])
    rotation.daysMax = 7
    #expect(rotation.expiredBackups(of: "audit.log", among: names, at: now) == [old[1]])
    rotation.backupsMax = 1
    #expect(rotation.expiredBackups(of: "audit.log", among: names, at: now) == [old[2], old[1]])
  }
}
