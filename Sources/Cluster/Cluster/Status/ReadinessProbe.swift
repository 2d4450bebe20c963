import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import HTTP
import NodeAgent
import Transport

/// Checks whether the cluster's processes on this host are ready.
struct ReadinessProbe: Sendable {
  let http: HTTPClient
  private let loop: EventLoop
  private var reusesConnection = false

  static let timedOut = ProcessReadiness.unreachable("\(HTTPClientError.timedOut)")
  static let bridgeMissing = ProcessReadiness.unreachable(
    "the network bridge is missing; run 'keelson up' to recreate it")

  init(loop: EventLoop) {
    http = HTTPClient(loop: loop, settings: ChannelSettings())
    self.loop = loop
  }

  /// Creates a probe for the API servers, which authenticates as the administrator.
  init(
    plan: ClusterPlan, directory: ClusterDirectory, loop: EventLoop, bodyBytesMax: Int = 16 << 20
  )
    throws(CryptoError)
  {
    let administrator = directory.credentials("api/kubernetes-admin")
    let caFile = plan.caBundlePath(.api, in: directory)
    let tls = try TLSContext(.client(administrator, trustedFile: caFile, protocols: ["http/1.1"]))
    http = HTTPClient(loop: loop, settings: ChannelSettings(tls: tls), bodyBytesMax: bodyBytesMax)
    self.loop = loop
  }

  /// A probe for the API servers that keeps its connection open until `close`. A TLS handshake
  /// costs both sides far more than the request.
  var persistent: ReadinessProbe {
    var probe = self
    probe.reusesConnection = true
    return probe
  }

  func close() {
    loop.submit { http.close() }
  }

  /// `check` is the path of a single check, such as `/etcd`.
  func readiness(of server: ClusterAPIServer, check: String = "") async -> ProcessReadiness {
    await readiness(at: server.url, path: "/readyz" + check)
  }

  /// Reads from an API server's metrics the faults that do not affect its readiness.
  func readFaultMetrics(of server: ClusterAPIServer) async throws -> (
    unreadableKeys: Int, isHistoryFailing: Bool
  ) {
    let lines = try await get(URL(server.url + "/metrics")).body.text.split(byte: "\n")
    func metricValue(_ name: String) -> Int {
      lines.lazy.compactMap { $0.removingPrefix(name + " ") }.first.flatMap { Int($0) } ?? 0
    }
    return (
      metricValue("keelson_apiserver_unreadable_keys"), metricValue("keelson_history_failing") > 0
    )
  }

  func readiness(
    of daemon: ClusterNetwork.Daemon, in network: ClusterNetwork, _ processes: ClusterProcesses
  ) async throws -> ProcessReadiness {
    guard try processes.process(daemon.name) != nil else { return .unreachable("not running") }
    // Without the bridge, the request would go to the default gateway.
    if let bridge = network.bridge, try bridge.lookUpOwner() != .thisCluster {
      return Self.bridgeMissing
    }
    return await readiness(at: "http://\(daemon.health)")
  }

  /// Whether a controller manager or scheduler responds at all.
  func liveness(of component: ClusterComponent) async -> ProcessReadiness {
    await readiness(at: "http://127.0.0.1:\(component.metricsPort)", path: "/livez")
  }

  private func readiness(at origin: String, path: String = "/readyz") async -> ProcessReadiness {
    do {
      let response = try await get(URL(origin + path))
      return response.status == .ok ? .ready : .notReady(response.body.text)
    } catch {
      return .unreachable("\(error)")
    }
  }

  private func get(_ url: URL) async throws -> HTTPResponse {
    guard reusesConnection, let port = url.effectivePort else {
      return try await http.send("GET", url, timeout: ClusterStatus.timeout)
    }
    let request = HTTPClient.Request("GET", url.target)
    let server = HTTPClient.Server(Endpoint(host: url.host, port: port))
    return try await http.send(request, to: server, timeout: ClusterStatus.timeout)
  }
}
