import Base
import CLICore
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import NetworkModel
import NodeNetworkCore
import Objects
import ReconcilerKit
import Reconcilers
import Registry
import StoreClient

extension Command {
  static let net = Command(
    CommandTable(
      program: "keelson net", summary: "Troubleshoot network connectivity.", rows: [netCheck]),
    name: "net")

  private static let netCheck = Command(
    "check", summary: "Check whether a client can connect to a Service, pod or address."
  ) {
    var flags = ObjectCommand.makeFlags(
      "net check",
      operands: "(POD | ADDRESS | outside) (NAME | ADDRESS | svc/NAME | pod/NAME)[:PORT]")
    flags.declare("protocol", .text, default: "TCP", help: "protocol to check: TCP, UDP or SCTP")
    flags.declare(
      "family", .text,
      help: "IP family to check: IPv4 or IPv6 (default: the destination's primary family)")
    NodeAgentClient.declareFlags(&flags)
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments) { values, client, loop in
      guard let store = client.store else {
        throw ObjectCommandError(
          "error: this command needs the cluster's store; run it on a control plane host, "
            + "with --dir")
      }
      return try await NetworkCheckRunner(client: client, access: store, values: values, loop: loop)
        .run()
    }
  }
}

/// Runs `keelson net check`: reads the cluster's objects, sends the required probes to agents, and
/// prints the results.
private struct NetworkCheckRunner {
  let client: ObjectClient
  let access: DirectObjectClient
  let values: FlagValues
  let loop: EventLoop

  private static let stageColumns = 9

  /// Returns 1 if the connection fails.
  func run() async throws -> Int32 {
    let request = try parseRequest()
    var objects: [Kind: [StoredObject]] = [:]
    for kind in NetworkSnapshot.kinds {
      objects[kind] = try await access.list(kind, in: nil).objects
    }
    var snapshot = NetworkSnapshot(objects, serviceRanges: try await serviceRanges())
    snapshot.announcers = try await announcingNodes()
    let agents = NodeAgentClient(
      values: values, directory: client.directory?.path, nodes: objects[.node] ?? [],
      loop: loop)
    var responses: [NetworkProbe: NetworkProbe.Response] = [:]
    while true {
      switch NetworkTrace.run(request, in: snapshot, responses: responses) {
      case .needs(let probe): responses[probe] = try await agents.send(probe)
      case .finished(let passed, let failure):
        try await printFindings(passed, failure)
        return failure == nil ? 0 : 1
      }
    }
  }

  private func serviceRanges() async throws -> [IPRange] {
    let view = ClusterView(try await access.list(.serviceCIDR, in: nil).objects)
    let texts = view[ServiceRanges.published]?.json["spec"]?["cidrs"]?.array ?? []
    return texts.compactMap { $0.string.flatMap { IPRange($0) } }
      + ServiceRanges.additionalRanges(in: view, includingDeleted: true)
  }

  private func announcingNodes() async throws -> [IPAddress: String] {
    var nodes: [IPAddress: String] = [:]
    for pair in try await access.client.range(
      RangeRequest(prefix: LoadBalancerAddressRecord.prefix)
    ).kvs {
      guard let address = LoadBalancerAddressRecord.address(in: pair.key) else { continue }
      nodes[address] = LoadBalancerAddressRecord(value: pair.value)?.nodes.first
    }
    return nodes
  }

  /// Prints the result, followed by the stages that passed.
  private func printFindings(_ passed: [NetworkTrace.Finding], _ failure: NetworkTrace.Finding?)
    async throws
  {
    printOutput(failure.map { "ENDS at \($0.stage): \($0.text)" } ?? "OPEN: no problems found")
    if let key = failure?.about, let object = try await access.object(key) {
      printOutput(try await access.explainStatus(of: object).sentence)
    }
    if !passed.isEmpty { printOutput("") }
    for line in passed {
      let gap = String(repeating: " ", count: Self.stageColumns - line.stage.rawValue.count)
      printOutput("ok  \(line.stage)\(gap)\(line.text)")
    }
  }

  private func parseRequest() throws -> NetworkTraceRequest {
    guard values.operands.count == 2 else {
      throw ObjectCommandError(
        "error: specify a source and a destination, for example 'keelson net check client web:80'")
    }
    guard let transport = IPProtocol(values.text("protocol").uppercased()) else {
      throw ObjectCommandError("error: --protocol: expected TCP, UDP or SCTP")
    }
    let familyName = values.text("family").lowercased()
    let family = IPFamily.allCases.first { $0.rawValue.lowercased() == familyName }
    guard family != nil || familyName.isEmpty else {
      throw ObjectCommandError("error: --family: expected IPv4 or IPv6")
    }
    do {
      return try NetworkTraceRequest(
        from: values.operands[0], to: values.operands[1], namespace: client.namespace,
        transport: transport, family: family)
    } catch {
      throw ObjectCommandError("error: \(error)")
    }
  }
}
