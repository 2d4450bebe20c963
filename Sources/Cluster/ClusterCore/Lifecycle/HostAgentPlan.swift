/// The steps that a host agent takes whenever the store's records change.
public struct HostAgentPlan: Hashable, Sendable {
  private let registration: HostRegistrationPlan
  private let records: HostRecords
  /// Whether the store's CAs differ from those that the host agent has saved since it connected.
  public var hasNewCAs = true
  /// Whether this host's CAs have a later generation than the store's.
  public var hasNewerLocalCAs = false
  /// The server list that the host agent has saved since it connected to the store.
  public var savedServers: HostList?

  public enum Step: Hashable, Sendable {
    /// Saves the host membership history, and the certificate deny lists derived from it.
    case saveHistory(HostMembershipHistory)
    /// Registers this host. The resulting watch event makes the host agent plan again.
    case register(HostRegistrationPlan.Step)
    case saveCAs
    /// Stores this host's CAs if their generation is still higher than the store's.
    case uploadCAs
    case saveServers(HostList)
    /// Passes the records to the jobs that apply the settings and rotate the CAs.
    case publishRecords
    /// Removes a host again after a restore, unless the store has changed. The resulting watch
    /// event makes the host agent plan again.
    case repeatRemoval([HostRecords.Write])
  }

  /// `servers` and `history` come from the host's files, and `records` from the store.
  public init(host: Host, servers: HostList, history: HostMembershipHistory, records: HostRecords) {
    var history = history
    history.record(records)
    registration = HostRegistrationPlan(
      host: host, servers: servers, list: records.list, history: history)
    self.records = records
  }

  public var steps: [Step] {
    let history = registration.history
    var steps: [Step] = [.saveHistory(history)]
    if let step = registration.stepWhileRunning { return steps + [.register(step)] }
    let servers = history.excludingRemovedHosts(registration.list).servers
    // The first host has not finished `init`.
    guard !servers.hosts.isEmpty else { return steps }
    if hasNewerLocalCAs, registration.host.roles.contains(.controlPlane) {
      steps.append(.uploadCAs)
    }
    if hasNewCAs { steps.append(.saveCAs) }
    if servers != savedServers { steps.append(.saveServers(servers)) }
    steps.append(.publishRecords)
    guard registration.host.roles.isServer else { return steps }
    let writes = records.writes(repeatingRemovalOf: history)
    return writes.isEmpty ? steps : steps + [.repeatRemoval(writes)]
  }
}
