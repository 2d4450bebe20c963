import Base

/// The checks and steps of `keelson reset` and `keelson hosts remove`.
public enum HostRemovalPlan {
  public enum StoreStep: Hashable, Sendable {
    case removeMember
    /// Deletes the host's keys and its Node, and writes its tombstone.
    case deleteRecords
  }

  /// One action of `keelson reset`.
  public enum ResetStep: Hashable, Sendable {
    /// Stops everything except the member, whose vote the removal may need.
    case stopComponents
    /// Removes the host from the store with its own credentials.
    case remove(Host)
    /// Requests that a control plane host remove the host from the store.
    case requestRemoval(Host)
    case stopStore
    case deleteFiles
  }

  /// The host's record is deleted last, so that an interrupted removal can be repeated.
  public static func storeSteps(bug: LifecycleBug? = nil) -> [StoreStep] {
    bug.is(.removalDeletesRecordFirst)
      ? [.deleteRecords, .removeMember] : [.removeMember, .deleteRecords]
  }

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

  /// `record` is the host to remove from the store, or nil if the cluster is not notified.
  public static func resetSteps(of localHost: Host?, record: Host?) -> [ResetStep] {
    let removal: ResetStep? = record.map {
      localHost?.roles.isServer == true ? .remove($0) : .requestRemoval($0)
    }
    return [.stopComponents, removal, .stopStore, .deleteFiles].compactMap(\.self)
  }

  /// Returns a warning if the store tolerates fewer failures without the host.
  public static func faultToleranceWarning(removing host: Host, from list: HostList) -> String? {
    let remaining = list.servers.hosts(with: .store, excluding: host.name).count
    guard host.roles.contains(.store), host.isServing, remaining > 0, remaining.isMultiple(of: 2)
    else { return nil }
    let tolerated = remaining / 2 - 1
    return "Warning: the store now has \(remaining) members, and tolerates "
      + (tolerated == 0 ? "no failure" : "the failure of only \(tolerated)")
      + ". Add a host with the store role."
  }

  /// Returns a warning if the host has local volumes, which are given by name.
  public static func volumesWarning(removing host: Host, volumes: [String]) -> String? {
    guard !volumes.isEmpty else { return nil }
    return "Warning: the data of these PersistentVolumes is on \(host.name): " + volumes.abbreviated
      + ". Pods that use them stay pending until a host of that name joins with the data. If the "
      + "data is lost, restore their claims with 'keelson restore --claim', or delete them "
      + "('kubectl get pv' lists them)."
  }

  private static func requireRemovableHost(_ name: String, in list: HostList) throws(LifecycleError)
    -> Host
  {
    do {
      return try list.requireRemovableHost(of: name)
    } catch {
      throw .removalRejected(error)
    }
  }
}
