import Base
import HTTP
import JSON
import KubeClientCore
import Testing

@testable import MesosCore

@Suite struct `App definitions` {
  var rig = MarathonFixture()

  @Test(arguments: [
    (#""id": "Shop""#, "/id"), (#""id": "../a""#, "/id"), (#""id": "a/tasks""#, "/id"),
    (#""instances": -1"#, "/instances"), (#""cpus": "1""#, "/cpus"), (#""mem": 1e999"#, "/mem"),
    (#""args": ["x"]"#, "/args"), (#""cmd": """#, "/cmd"), (#""env": {"A": 1}"#, "/env/A"),
    (#""env": {"A": {"secret": "b"}}"#, "/env/A/secret"), (#""user": "ann""#, "/user"),
    (#""container": {"docker": {"image": "a", "pull": true}}"#, "/container/docker/pull"),
    (
      #""container": {"volumes": [{"containerPath": "a", "external": {"name": "b"}}]}"#,
      "/container/volumes(0)/external"
    ),
    (#""healthChecks": [{"portIndex": 1}]"#, "/healthChecks(0)/portIndex"),
    (#""healthChecks": [{}, {}]"#, "/healthChecks(1)"),
    (#""constraints": [["rack", "LIKE", "a.*"]]"#, "/constraints(0)"),
    (#""fetch": [{"uri": "file:///notes"}]"#, "/fetch(0)/uri"),
    (#""dependencies": ["/a"]"#, "/dependencies"),
  ])
  mutating func `an invalid field is rejected with its path`(members: String, path: String) throws {
    let response = try rig.post(members)
    #expect(response.status == .unprocessableContent)
    #expect(response.rejectedPaths == [path])
    #expect(response.writes.isEmpty)
  }

  @Test(arguments: [(1.0, 1.0, 0, 5), (1, 0, 0, 1), (0.5, 0.5, 2, 2), (0, 0, 5, 0)])
  mutating func `an upgrade strategy maps to rolling update limits that preserve capacity`(
    minimumHealth: Double, maximumOver: Double, maxUnavailable: Int, maxSurge: Int
  )
    throws
  {
    let strategy =
      #"{"minimumHealthCapacity": \#(minimumHealth), "maximumOverCapacity": \#(maximumOver)}"#
    let spec = try rig.post(#""instances": 5, "upgradeStrategy": \#(strategy)"#).dryRuns.last?.body[
      "spec"]
    #expect(
      spec?["strategy"]?["rollingUpdate"] == [
        "maxUnavailable": .integer(maxUnavailable), "maxSurge": .integer(maxSurge),
      ])
  }

  @Test mutating func `resubmitting an app definition or the response to it changes nothing`()
    throws
  {
    let created = try rig.call("POST", "/v2/apps", "\u{FEFF}" + Self.fullApp)
    #expect(created.status == .created)
    for body in [Self.fullApp, created.body.text] {
      let again = try rig.call("PUT", "/v2/apps/a?dryRun=true&partialUpdate=false", body)
      #expect(again.json == ["steps": []])
    }
  }

  @Test func `long IDs map to distinct object names of at most 63 characters`() throws {
    let long = String(repeating: "x", count: 80)
    let names = try ["a", "b"].map { try #require(PathID("/\($0)/\(long)")).objectName }
    #expect(names[0] != names[1] && names.allSatisfy { $0.count <= 63 })
  }

  @Test func `a randomly mutated app is either rejected or can be read back`() throws {
    var random = PRNG(seed: 14)
    let app = try JSONValue(parsing: Bytes(Self.fullApp))
    var statuses: Set<UInt16> = []
    for _ in 0..<1000 {
      var rig = MarathonFixture()
      let body = Self.mutated(app, &random).text()
      let response = try rig.call("POST", "/v2/apps", body)
      statuses.insert(response.status.rawValue)
      #expect(rig.writtenApps().count == response.writes.count, "\(body)")
    }
    #expect(statuses == [201, 422])
  }

  private static func mutated(_ value: JSONValue, _ random: inout PRNG) -> JSONValue {
    if random.randomBelow(5) > 0 {
      if let member = value.object?.members.randomElement(using: &random) {
        return value.replacing([member.name: mutated(member.value, &random)])
      }
      if let elements = value.array { return .array(elements.map { mutated($0, &random) }) }
    }
    let odd: [JSONValue] = [
      .null, true, 0, -1, .integer(Int.max), .double(1e300), "", "é/..", [], [.null], [:], [[:]],
    ]
    return odd[random.randomBelow(odd.count)]
  }

  private static let fullApp = """
    {"id": "a", "args": ["x"], "cpus": 0.10, "mem": 256.0, "instances": 1, "ports": [0],
     "uris": ["https://example.org/a.zip"], "constraints": [["rack", "UNLIKE", "(a|b)"]],
     "env": {"A": "b", "C": {"secret": "s"}}, "secrets": {"s": {"source": "c"}},
     "healthChecks": [{"intervalSeconds": 5, "maxConsecutiveFailures": 0, "portIndex": 1}],
     "upgradeStrategy": {"minimumHealthCapacity": 0.5}, "dependencies": ["b"],
     "container": {"volumes": [{"containerPath": "d", "persistent": {"size": 1}}],
       "docker": {"image": "i", "parameters": [{"key": "env", "value": "D=e"}],
         "portMappings": [{"containerPort": 80}, {"servicePort": 0, "protocol": "udp,tcp"}]}}}
    """
}
