/// Decides how to ensure that the store has a host's record, which is lost if the store is restored
/// from an older backup.
public struct HostRegistrationPlan: Hashable, Sendable {
  /// This host according to its own files.
  public let host: Host
  public let list: HostList
  /// This host's history, including the store's records.
  public let history: HostMembershipHistory

  public enum Step: Hashable, Sendable {
    /// Stores the result of `HostMembershipHistory.hostRecord(registering:in:)`.
    case register(Host)
    /// Renews a worker node's certificates, which makes a control plane host register it. That host
    /// may know of more removals, so `conflict` is reported only if the request fails.
    case requestRegistration(conflict: HostList.Rejection?)
    /// Marks this host as serving in the store again, after a restore has reverted that.
    case announce
    /// Stores this host's address and roles.
    case update
    case requestUpdate
    /// The host is no longer part of the cluster and must not run.
    case reject(HostList.Rejection)
  }

  /// `servers` is the host's own copy of the server list.
  public init(host: Host, servers: HostList, list: HostList, history: HostMembershipHistory) {
    var host = host
    host.isServing = servers.contains(host)
    (self.host, self.list, self.history) = (host, list, history)
  }

  /// The action for a host that the store does not list or that was removed, and otherwise nil.
  public var registration: Step? {
    // The list is empty until the first host has finished `init`.
    guard !list.hosts.isEmpty, history.registration(of: host, in: list) != .registered else {
      return nil
    }
    if host.roles.isServer { return .register(host) }
    do {
      try history.checkRegistration(of: host, in: list)
      return .requestRegistration(conflict: nil)
    } catch {
      return history.removed.contains(host.uid)
        ? .reject(error) : .requestRegistration(conflict: error)
    }
  }

  /// The host agent's next action. It skips a change that a running `keelson up` may be making.
  public var stepWhileRunning: Step? {
    if let registration { return registration }
    if let mismatch { return mismatch == .recordOutdated ? update : nil }
    // After a restore, a store host serves again only when `keelson up` has added its member.
    let isUndone = host.isServing && list[host.name]?.isServing == false
    return isUndone && !host.roles.contains(.store) && host.roles.isServer ? .announce : nil
  }

  /// Returns the step for `keelson up`, whose lock excludes a concurrent change.
  public func stepAtStart() throws(HostChangeError) -> Step? {
    if let registration { return registration }
    guard let mismatch, let record = list[host.name] else { return nil }
    if mismatch == .rolesChanging { throw .rolesChanging(record.roles) }
    return update
  }

  /// Returns the host marked as serving, so that other hosts use its store member and API server.
  public static func recordMarkedServing(of host: Host, in list: HostList) throws(LifecycleError)
    -> Host
  {
    guard list.hosts.isEmpty || list.contains(host) else { throw .hostRemoved(host.name) }
    var serving = host
    serving.isServing = true
    return serving
  }

  private var mismatch: Host.RecordMismatch? {
    list.contains(host) ? list[host.name].flatMap(host.mismatch(with:)) : nil
  }

  private var update: Step { host.roles.isServer ? .update : .requestUpdate }
}

extension HostMembershipHistory {
  /// Returns the record for a host that the store has lost. Throws if the host was removed or
  /// conflicts with another.
  public func hostRecord(registering host: Host, in list: HostList) throws(HostList.Rejection)
    -> Host
  {
    try checkRegistration(of: host, in: list)
    return list.hosts.first { $0.uid == host.uid } ?? host
  }
}
