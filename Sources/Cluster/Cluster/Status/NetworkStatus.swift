import Base
import ClusterCore
import Linux
import NetworkModel
import NodeNetworkCore

/// The state of the proxies and DNS servers on this host.
struct NetworkStatus {
  private let summary: String
  private(set) var daemons: [Daemon] = []

  struct Daemon {
    let name: String
    let isProxy: Bool
    let process: ProcessStatus?
    let readiness: ProcessReadiness
    /// Only a proxy has a report, and only if the store could be read.
    let report: ProxyReport?
  }

  /// `readiness` is in the order of `network.daemons`. `reports` is keyed by node name.
  init(
    _ network: ClusterNetwork, overlay: OverlayMode, readiness: [ProcessReadiness],
    reports: [String: ProxyReport], processes: ClusterProcesses
  ) throws {
    summary = "\(network.summary), overlay \(overlay.rawValue)"
    for (daemon, readiness) in zip(network.daemons, readiness) {
      let site = network.networkNamespaces.first { $0.proxy.name == daemon.name }
      daemons.append(
        Daemon(
          name: daemon.name, isProxy: site != nil, process: try processes.process(daemon.name),
          readiness: readiness, report: site.flatMap { reports[$0.nodes[0]] }))
    }
  }

  var rows: [[String]] {
    daemons.map { daemon in
      let state = [daemon.readiness.text] + (daemon.report.map(Self.detailLines) ?? [])
      return ClusterStatus.tableRow(daemon.name, daemon.process, state.joined(separator: ", "))
    }
  }

  var footer: String { "\n  Network: \(summary)\n" }

  private static func detailLines(_ report: ProxyReport) -> [String] {
    let times = report.repairs == 1 ? "once" : "\(report.repairs) times"
    let drift = report.lastDrift.map { "drift repaired \(times), last at \($0.time.rfc3339)" }
    return [report.mode, drift ?? "no drift", report.failure].compactMap { $0 } + report.problems
  }
}
