import Base
import Linux
import NetworkModel
import NodeNetworkCore

/// Applies the desired state to haproxy with minimal disruption: runtime commands for endpoints,
/// and a reload for rules and certificates. Its methods block.
struct HAProxyDriver: Sendable {
  let haproxy: HAProxy
  private let networks: [NodeNetworkSettings]
  private var certificates: CertificateDirectory
  private var merged: MergedRoutes?
  private var running: RunningProcess?

  private struct MergedRoutes {
    let records: [String: IngressRecord]
    let table: RouteTable
    let problems: [String: [IngressProblem]]
  }

  private struct RunningProcess {
    let pid: Int32
    let table: RouteTable
    var endpoints: BackendEndpoints
    var internalAddresses: InternalAddresses
    /// The invalid path patterns, by `IngressRecord` name. Nil until haproxy has been asked.
    var patternProblems: [String: [IngressProblem]]?
  }

  init(_ haproxy: HAProxy, networks: [NodeNetworkSettings]) {
    (self.haproxy, self.networks) = (haproxy, networks)
    certificates = CertificateDirectory(haproxy)
  }

  private var nodeAddress: IPAddress? { networks.first { $0.family == .v4 }?.nodeAddress }

  var pid: Int32? { running?.pid }
  var endpoints: BackendEndpoints { running?.endpoints ?? [:] }

  /// Whether haproxy may be running. It may have been started by an earlier proxy.
  var mayBeRunning: Bool { running != nil || Files.exists(haproxy.directory) }

  mutating func clearRunningProcess() { running = nil }

  mutating func apply(_ desiredState: IngressCore.DesiredState) -> IngressCore.Event {
    do {
      guard !desiredState.records.isEmpty else {
        self = HAProxyDriver(haproxy, networks: networks)
        try haproxy.killAndRemoveFiles()
        return .served(faults: [:])
      }
      // Update the endpoints first, so that they stay current even if reloads keep failing.
      do {
        try updateEndpoints(to: desiredState.endpoints)
        try updateInternalAddresses(to: desiredState.internalAddresses)
      } catch {
        running = nil
      }
      return .served(faults: try applyRoutes(mergeRoutes(desiredState.records), desiredState))
    } catch {
      merged = nil
      return .failed(reason: error is Errno ? "\(haproxy.directory): \(error)" : "\(error)")
    }
  }

  /// Reloads haproxy if the routes have changed. Skips Gateway listeners whose port is in use.
  private mutating func applyRoutes(_ merged: MergedRoutes, _ desired: IngressCore.DesiredState)
    throws -> [String: [IngressProblem]]
  {
    var (table, faults) = (merged.table, merged.problems)
    while table != running?.table {
      do {
        try reload(table, desired)
      } catch let failure as HAProxy.Failure {
        guard table.removeListener(namedIn: failure.description, faults: &faults) else {
          throw failure
        }
      }
    }
    let invalid = try running?.patternProblems ?? findInvalidPatterns()
    running?.patternProblems = invalid
    let unreachable = UnreachableDestinations(
      internalRanges: internalRanges(desired.internalAddresses), nodeAddress: nodeAddress,
      endpoints: desired.endpoints)
    for (name, record) in desired.records {
      for problem in unreachable.problems(of: record) { faults[name, default: []].append(problem) }
    }
    return faults.merging(invalid, uniquingKeysWith: +)
  }

  /// Asks haproxy which path patterns are invalid, because haproxy itself compiles them.
  private func findInvalidPatterns() throws -> [String: [IngressProblem]] {
    var faults: [String: [IngressProblem]] = [:]
    for line in try haproxy.executeAdminCommand(HAProxyFiles.patternsCommand).split(byte: "\n") {
      guard let (record, message) = line.split(atFirst: " ") else { continue }
      faults[String(record), default: []].append(
        IngressProblem(.badPath, "\(message); the requests that it might match return 503"))
    }
    return faults
  }

  private mutating func updateEndpoints(to desired: BackendEndpoints) throws {
    for (backend, present) in running?.endpoints ?? [:] {
      guard let endpoints = desired[backend], endpoints != present,
        let servers = running?.table.servers(of: backend)
      else { continue }
      for command in servers.updateCommands(
        from: try haproxy.executeAdminCommand(servers.listCommand), to: endpoints)
      {
        _ = try haproxy.executeAdminCommand(command)
      }
      // The response text differs between versions, so read the state back to verify the update.
      guard servers.matches(endpoints, in: try haproxy.executeAdminCommand(servers.listCommand))
      else {
        throw HAProxy.Failure("haproxy did not apply the endpoint update")
      }
      running?.endpoints[backend] = endpoints
    }
  }

  private mutating func updateInternalAddresses(to desired: InternalAddresses) throws {
    guard running?.internalAddresses != desired else { return }
    if running?.table.hasExternalDestinations == true {
      try haproxy.replaceList(
        HAProxyFiles.internalList, with: internalRanges(desired).map(\.description))
    }
    running?.internalAddresses = desired
  }

  private func internalRanges(_ addresses: InternalAddresses) -> [IPRange] {
    networks.flatMap { [$0.clusterRange, $0.serviceRange] } + addresses.ranges
  }

  private mutating func mergeRoutes(_ records: [String: IngressRecord]) throws -> MergedRoutes {
    if let merged, merged.records == records { return merged }
    try haproxy.makeDirectory()
    let certificateResults = try certificates.syncFiles(
      Set(records.values.flatMap(\.allCertificates)))
    var faults: [String: [IngressProblem]] = [:]
    let table = RouteTable(records, certificateStatuses: certificateResults, faults: &faults)
    let result = MergedRoutes(records: records, table: table, problems: faults)
    merged = result
    return result
  }

  private mutating func reload(_ table: RouteTable, _ desired: IngressCore.DesiredState) throws {
    let files = HAProxyFiles(
      table, endpoints: desired.endpoints, hasIPv6: IPSysctls.families.contains(.v6),
      internalRanges: internalRanges(desired.internalAddresses),
      nodeAddress: nodeAddress, replacing: running?.table)
    for (name, text) in files.all { try Files.replace(haproxy.filePath(name), with: Bytes(text)) }
    let used = table.backends
    running = RunningProcess(
      pid: try haproxy.start(logsAccess: table.logsAccess), table: table,
      endpoints: desired.endpoints.filter { used.contains($0.key) },
      internalAddresses: desired.internalAddresses)
    let ports = table.listeningPorts.map(String.init).joined(separator: " ")
    try Files.replace(haproxy.filePath(HAProxy.portsFile), with: Bytes(ports))
  }
}
