import Base
import ClusterCore
import Linux

/// The host agent's row in `keelson status`.
struct HostAgentStatus {
  let process: ProcessStatus?
  let state: String
  let holdsAPIAddress: Bool
  private(set) var registration = HostHealth.Registration.registered

  /// Returns nil for a single-host cluster. `records` is nil if the store could not be read.
  init?(_ plan: ClusterPlan, processes: ClusterProcesses, records: ClusterRecords?) throws {
    guard let membership = plan.membership else { return nil }
    let host = membership.host
    let virtualIP = try APIVirtualIP(membership).flatMap { try $0.isAssigned ? $0.address : nil }
    var summary = "store not reachable"
    if let records {
      let isRemoved = records.hosts.removed.contains(host.uid)
      summary = "one of \(records.hostList.hosts.count) hosts"
      if records.hostList[host.name]?.uid != host.uid {
        registration = isRemoved ? .removed : .missing
        summary = isRemoved ? "removed: run keelson reset" : "not registered: run keelson up"
      }
    }
    process = try processes.process(HostMembership.hostAgentName)
    holdsAPIAddress = virtualIP != nil
    state =
      "\(host.name) at \(host.address), \(summary)"
      + (virtualIP.map { ", holds the API virtual IP \($0)" } ?? "")
  }

  var row: [String] { ClusterStatus.tableRow(HostMembership.hostAgentName, process, state) }
}
