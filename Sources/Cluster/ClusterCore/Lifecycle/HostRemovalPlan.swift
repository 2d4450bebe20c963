import Base

/// The checks of `keelson reset` and `keelson hosts remove`.
public enum HostRemovalPlan {

  /// Returns the record that `keelson hosts remove` on the host `localHost` removes.
  public static func recordToRemove(
    named name: String, in list: HostList, localHost: Host, isRunning: Bool
  )
    throws(LifecycleError) -> Host
  {
    if name == localHost.name { throw .removalOfLocalHost(name) }
    let host = try requireRemovableHost(name, in: list)
    if isRunning { throw .removalOfRunningHost(name) }
    return host
  }

  /// Returns the record that `keelson reset` removes, or nil if the cluster has removed it already.
  public static func recordToRemove(leaving localHost: Host, in list: HostList)
    throws(LifecycleError)
    -> Host?
  {
    list.contains(localHost) ? try requireRemovableHost(localHost.name, in: list) : nil
  }

  /// Returns a warning if the store tolerates fewer failures without the host.
  public static func faultToleranceWarning(removing host: Host, from list: HostList) -> String? {
    let remaining = list.servers.hosts(with: .store, excluding: host.name).count
    guard host.roles.contains(.store), host.isServing, remaining > 0, remaining.isMultiple(of: 2)
    else { return nil }
    let tolerated = remaining / 2 - 1
    return "the store now has \(remaining) members, and tolerates "
      + (tolerated == 0 ? "no failure" : "the failure of only \(tolerated)")
      + ". Add a host with the store role."
  }

  static func requireRemovableHost(_ name: String, in list: HostList) throws(LifecycleError)
    -> Host
  {
    do {
      return try list.requireRemovableHost(of: name)
    } catch {
      throw .removalRejected(error)
    }
  }
}
