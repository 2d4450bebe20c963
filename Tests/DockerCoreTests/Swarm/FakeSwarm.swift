import Base
import JSON

@testable import DockerCore

/// An in-memory swarm of two nodes, which applies each plan as if it had been executed.
struct FakeSwarm {
  var state = SwarmState()

  init() {
    state.nodes = Self.nodes(2)
  }

  static func nodes(_ count: Int) -> [SwarmNode] {
    let objects = (1...count).map { number -> JSONValue in
      [
        "metadata": ["name": .string("n\(number)"), "uid": .string("abc-\(number)")],
        "status": ["addresses": [["type": "InternalIP", "address": .string("192.0.2.\(number)")]]],
      ]
    }
    return SwarmNode.makeNodes(objects)
  }

  /// Creates the service `web` with these flags, or updates it if it exists.
  @discardableResult
  mutating func run(_ line: String) throws -> ServicePlan {
    var flags = FlagSet(command: "service")
    SwarmServiceSpec.declareFlags(in: &flags, forUpdate: !state.services.isEmpty)
    var spec =
      try state.services.first?.spec ?? SwarmServiceSpec(name: "web", image: "nginx", command: [])
    let values = try flags.parse(line.split(separator: " ").map(String.init))
    let findings = try spec.apply(values, environment: ["HOME": "/root"])
    if let rejection = findings.first(where: \.isError) { throw rejection }
    let plan = try ServicePlan(spec, in: state)
    state.services = [try SwarmService(plan.workload)]
    state.networkServices = plan.supportingObjects.filter { $0[at: "kind"] == "Service" }
    return plan
  }
}
