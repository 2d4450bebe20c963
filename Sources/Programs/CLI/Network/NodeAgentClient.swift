import Base
import Cluster
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import HTTP
import JSON
import NetworkModel
import NodeNetworkCore
import Objects
import Transport

/// Sends requests to node agents, with the client certificate that API servers use.
struct NodeAgentClient: Sendable {
  let values: FlagValues
  /// The directory of the cluster whose store the command uses, if it is known.
  let directory: String?
  let nodes: [StoredObject]
  let loop: EventLoop

  /// An agent needs several seconds to resolve a name if the DNS server does not respond.
  private static let timeout = Duration.seconds(10)

  static func declareFlags(_ flags: inout FlagSet) {
    flags.declare(
      "kubelet-certificate-authority", .text,
      help: "path to the CA certificate for verifying node agents (default: this cluster's CA)")
    flags.declare(
      "kubelet-client-certificate", .text,
      help: "path to the client certificate for requests to node agents")
    flags.declare(
      "kubelet-client-key", .text, help: "path to the private key for --kubelet-client-certificate")
  }

  func send(_ probe: NetworkProbe) async throws -> NetworkProbe.Response {
    let node = nodes.first { $0.meta.name == probe.node }?.json ?? JSONObject()
    let port = node["status"]?["daemonEndpoints"]?["kubeletEndpoint"]?["Port"]?.int64
    guard let address = NodeRecord(node).addresses.first,
      let port = port.flatMap(UInt16.init(exactly:)), port > 0
    else { throw agentQueryError(of: probe, "the Node status does not include the agent's port") }
    let settings = ChannelSettings(tls: try makeTLSContext())
    let outcome = await withCheckedContinuation { continuation in
      loop.submit { [loop] in
        let client = HTTPClient(loop: loop, settings: settings)
        let agent = HTTPClient.Server(Endpoint(host: "\(address)", port: port), named: probe.node)
        client.enqueue(.init("GET", probe.target), toAnyOf: [agent], timeout: Self.timeout) {
          outcome in
          client.close()
          continuation.resume(returning: outcome)
        }
      }
    }
    switch outcome {
    case .failure(let error): throw agentQueryError(of: probe, error.description)
    case .success(let response) where response.body.text.hasPrefix("404 page not found"):
      throw agentQueryError(
        of: probe, "the node is simulated, or its version does not support this check")
    case .success(let response):
      guard response.status == .ok else {
        throw agentQueryError(
          of: probe,
          "HTTP status \(response.status.rawValue): \(response.body.text.prefix { $0 != "\n" })")
      }
      return NetworkProbe.Response(try JSONValue(parsing: response.body))
    }
  }

  private func agentQueryError(of probe: NetworkProbe, _ reason: String) -> ObjectCommandError {
    ObjectCommandError(
      "error: cannot query the node agent on \(probe.node): \(reason)\n"
        + "To diagnose the node, run 'keelson why node/\(probe.node)'.")
  }

  private func makeTLSContext() throws -> TLSContext {
    var files = ["client-certificate", "client-key", "certificate-authority"].map {
      values.text("kubelet-\($0)")
    }
    if files.allSatisfy(\.isEmpty), let directory = try directory.map({ try ClusterDirectory($0) }),
      let plan = try ClusterPlan.read(directory)
    {
      let leaf = "agents/kube-apiserver"
      files = [
        directory.certificateFile(leaf), directory.privateKeyFile(leaf),
        plan.caBundlePath(.agents, in: directory),
      ]
    }
    guard !files.contains(where: \.isEmpty) else {
      throw ObjectCommandError(
        "error: cannot connect to the nodes without the API server's kubelet client "
          + "certificate.\nRun this command on a control plane host, or set "
          + "--kubelet-certificate-authority,\n--kubelet-client-certificate and "
          + "--kubelet-client-key.")
    }
    let credentials = TLSCredentials(certificateFile: files[0], privateKeyFile: files[1])
    return try TLSContext(.client(credentials, trustedFile: files[2], protocols: ["http/1.1"]))
  }
}
