import Base
import EventLoop
import Linux
import NetworkModel
import NodeNetworkCore

/// The proxies and name servers of a cluster, as seen now.
struct NetworkStatus {
  private let summary: String
  private var daemons: [Daemon] = []

  private struct Daemon {
    let name: String
    let process: ProcessStatus?
    let readiness: Readiness
    /// Only a proxy has one, and only while the store can be asked.
    let report: ProxyReport?
  }

  /// `reports` holds those of the proxies by their nodes.
  init(
    _ network: ClusterNetwork, overlay: OverlayMode, reports: [String: ProxyReport],
    processes: ClusterProcesses, loop: EventLoop
  ) async throws {
    summary = "\(network.summary), overlay \(overlay.rawValue)"
    let probe = ReadinessProbe(loop: loop)
    for site in network.sites {
      for (daemon, report) in [(site.proxy, reports[site.nodes[0]]), (site.nameServer, nil)] {
        daemons.append(
          Daemon(
            name: daemon.name, process: try processes.process(daemon.name),
            readiness: try await probe.state(of: daemon, in: network, processes), report: report))
      }
    }
  }

  var isHealthy: Bool { daemons.allSatisfy { $0.readiness == .ready && $0.report?.failure == nil } }

  /// The proxies and DNS servers that are not ready, or that report a failure or a missing route.
  var problems: [(process: String, state: String)] {
    daemons.flatMap { daemon in
      let states = [
        daemon.readiness == .ready ? nil : daemon.readiness.text, daemon.report?.failure,
      ]
      return (states.compactMap(\.self) + (daemon.report?.problems ?? [])).map { (daemon.name, $0) }
    }
  }

  var rows: [[String]] {
    daemons.map { daemon in
      let state = [daemon.readiness.text] + (daemon.report.map(Self.facts) ?? [])
      return ClusterStatus.row(daemon.name, daemon.process, state.joined(separator: ", "))
    }
  }

  var footer: String { "\n  Network: \(summary)\n" }

  private static func facts(_ report: ProxyReport) -> [String] {
    let times = report.repairs == 1 ? "once" : "\(report.repairs) times"
    let drift = report.lastDrift.map { "drift repaired \(times), last at \($0.time.rfc3339)" }
    return [report.mode, drift ?? "no drift", report.failure].compactMap { $0 } + report.problems
  }
}
