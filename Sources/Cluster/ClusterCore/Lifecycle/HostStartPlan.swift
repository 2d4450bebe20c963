public import Base

/// The steps by which `keelson up` starts a host. Every start includes the steps that an
/// interrupted `init` or `join` has left out.
public struct HostStartPlan: Hashable, Sendable {
  /// Nil in a single-host cluster.
  public var host: Host?
  /// The serving hosts, as this host last saw them.
  public var servers = HostList()
  /// Whether this host's history lists it as removed.
  public var isRemoved = false
  /// The address of the restored host that replaced this one, if any.
  public var replacedBy: IPv4Address?
  /// Whether this host was restored, and has `PreRestoreServers` to notify.
  public var hasPreRestoreServers = false
  public var memberDirectory = ""
  /// Whether any member of this host has data.
  public var hasMemberData = false
  /// Whether a member of a single-host cluster had data at an earlier start.
  public var hadMemberData = false
  /// Whether components that are already running are restarted.
  public var restarts = false
  public var hasNewAPIAddress = false
  /// Whether the start ends only after every process is ready.
  public var waits = true

  public enum Step: Hashable, Sendable {
    case renewCertificates
    /// Writes the process table, and stops the processes whose flags have changed.
    case updateProcesses
    case updateFirewall
    /// Checks that the store lists this host and its member, if the store responds.
    case checkRegistration
    /// Fails if a working API server on another host has the API virtual IP, and its store does not
    /// list this host's member. Such a server belongs to a restored copy of the cluster.
    case checkAPIAddress
    /// Adds this host's member to the store; see `StoreMemberJoinPlan.additionSteps`.
    case addMember
    case startSupervisor
    case restartComponents
    case awaitProcesses
    /// Stores this host's CAs, unless the store has CAs.
    case uploadCAs
    case labelNode
    /// Marks this host as serving in the store, so that other hosts use its member and API server.
    case announce
    /// Saves the store's server list locally. Only then does this host consider itself serving.
    case saveServers
    case updateNode
    case checkPodNetwork
  }

  public init(host: Host?) {
    self.host = host
  }

  public func steps() throws(LifecycleError) -> [Step] {
    let preparation: [Step] = [.updateFirewall] + (try membershipSteps())
    // After a change of roles, write the process table last. Otherwise, a running supervisor would
    // start the member before it is added to the store.
    let hasChanged = (host?.generation ?? 0) > 0
    var steps: [Step] = [.renewCertificates]
    steps += hasChanged ? preparation + [.updateProcesses] : [.updateProcesses] + preparation
    steps.append(.startSupervisor)
    if restarts { steps.append(.restartComponents) }
    guard waits else { return steps }
    steps += [.awaitProcesses] + announcementSteps + [.updateNode]
    // Skip the network check after a change of the API virtual IP. The Service "kubernetes" may
    // have the old address until all control plane hosts are updated.
    return hasNewAPIAddress ? steps : steps + [.checkPodNetwork]
  }

  private func membershipSteps() throws(LifecycleError) -> [Step] {
    guard let host else {
      if hadMemberData, !hasMemberData { throw .memberDataMissing(directory: memberDirectory) }
      return []
    }
    if let replacedBy { throw .hostReplaced(by: replacedBy) }
    if isRemoved { throw .hostRemoved(host.name) }
    let needsData = host.roles.contains(.store) && !hasMemberData
    guard !servers.hosts(with: .store, excluding: host.name).isEmpty else {
      // Without data, the member would create an empty store, and the nodes would stop their pods.
      if needsData, servers.contains(host) { throw .memberDataMissing(directory: memberDirectory) }
      // Skip the check on a restored host. If the original cluster is running again, this host must
      // start in order to notify it.
      return hasMemberData && !hasPreRestoreServers ? [.checkAPIAddress] : []
    }
    return [.checkRegistration] + (needsData ? [.addMember] : [])
  }

  private var announcementSteps: [Step] {
    guard let host, host.roles.isServer, !servers.contains(host) else { return [] }
    return (host.roles.contains(.controlPlane) ? [.uploadCAs] : [])
      + (host.roles.isSuperset(of: [.controlPlane, .node]) ? [.labelNode] : [])
      + [.announce, .saveServers]
  }
}
