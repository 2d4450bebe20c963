import ReconcilerKit
import Base
import CLICore
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import NetworkModel
import NodeNetworkCore
import Objects
import Reconcilers
import Registry
import StoreClient

extension Command {
  static let net = Command(
    CommandTable(
      program: "keelson net", summary: "Troubleshoot network connectivity.",
      rows: [netCheck]),
    name: "net")

  private static let netCheck = Command(
    "check", summary: "Check whether a client can connect to a Service, pod or address."
  ) {
    var flags = ObjectCommand.flags(
      "net check",
      operands: "(POD | ADDRESS | outside) (NAME | ADDRESS | svc/NAME | pod/NAME)[:PORT]")
    flags.declare("protocol", .text, default: "TCP", help: "protocol to check: TCP, UDP or SCTP")
    flags.declare(
      "family", .text,
      help: "IP family to check: IPv4 or IPv6 (default: the destination's primary family)")
    AgentAccess.declareFlags(&flags)
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments) { values, access, loop in
      try await NetworkChecking(access: access, values: values, loop: loop).run()
    }
  }
}

/// Reads the cluster's objects, asks agents what the walk wants to know, and prints its lines.
private struct NetworkChecking {
  let access: ObjectAccess
  let values: FlagValues
  let loop: EventLoop

  private static let stageColumns = 9

  /// Returns 1 where the connection does not get through.
  func run() async throws -> Int32 {
    let ends = try ends()
    var objects: [Kind: [StoredObject]] = [:]
    for kind in NetworkScene.kinds { objects[kind] = try await access.list(kind, in: nil).objects }
    var scene = NetworkScene(objects, serviceRanges: try await serviceRanges())
    scene.announcers = try await announcers()
    let agents = AgentAccess(
      values: values, folder: access.admission?.folder, nodes: objects[.node] ?? [], loop: loop)
    var answers: [NetworkProbe: NetworkProbe.Answer] = [:]
    while true {
      switch NetworkWalk.outcome(ends, in: scene, answers: answers) {
      case .needs(let probe): answers[probe] = try await agents.ask(probe)
      case .ended(let passed, let fault):
        try await report(passed, fault)
        return fault == nil ? 0 : 1
      }
    }
  }

  private func serviceRanges() async throws -> [IPRange] {
    let view = ClusterView(try await access.list(.serviceCIDR, in: nil).objects)
    let texts = view[ServiceRanges.published]?.json["spec"]?["cidrs"]?.array ?? []
    return texts.compactMap { $0.string.flatMap { IPRange($0) } }
      + ServiceRanges.added(in: view, includingDeleted: true)
  }

  private func announcers() async throws -> [IPAddress: String] {
    var nodes: [IPAddress: String] = [:]
    for pair in try await access.client.range(RangeRequest(prefix: BalancerRecord.prefix)).kvs {
      guard let address = BalancerRecord.address(in: pair.key) else { continue }
      nodes[address] = BalancerRecord(value: pair.value)?.nodes.first
    }
    return nodes
  }

  /// Prints the result, followed by the stages that passed.
  private func report(_ passed: [NetworkWalk.Line], _ fault: NetworkWalk.Line?) async throws {
    say(fault.map { "ENDS at \($0.stage): \($0.text)" } ?? "OPEN: no problems found")
    if let key = fault?.about, let object = try await access.object(key) {
      say(try await access.explanation(of: object).sentence)
    }
    if !passed.isEmpty { say("") }
    for line in passed {
      let gap = String(repeating: " ", count: Self.stageColumns - line.stage.rawValue.count)
      say("ok  \(line.stage)\(gap)\(line.text)")
    }
  }

  private func ends() throws -> WalkEnds {
    guard values.operands.count == 2 else {
      throw ObjectFailure(
        "error: specify a source and a destination, for example 'keelson net check client web:80'")
    }
    guard let transport = IPProtocol(values.text("protocol").uppercased()) else {
      throw ObjectFailure("error: --protocol: expected TCP, UDP or SCTP")
    }
    let wanted = values.text("family").lowercased()
    let family = IPFamily.allCases.first { $0.rawValue.lowercased() == wanted }
    guard family != nil || wanted.isEmpty else {
      throw ObjectFailure("error: --family: expected IPv4 or IPv6")
    }
    do {
      return try WalkEnds(
        from: values.operands[0], to: values.operands[1], namespace: values.text("namespace"),
        transport: transport, family: family)
    } catch {
      throw ObjectFailure("error: \(error)")
    }
  }
}
