public import Base

/// The steps by which `keelson up` gives a host another address or other roles.
///
/// The host's record in the store changes before its local settings, so a rejected request changes
/// nothing. Repeating the command finishes an interrupted change.
public enum HostReconfigurationPlan {
  /// The flags of `keelson up` that request a change.
  public struct Request: Hashable, Sendable {
    public var address: IPv4Address?
    public var roles: HostRoles?
    public var hasToken = false
    public var forcesNewCluster = false
    public var changesAPIAddress = false

    public init(address: IPv4Address? = nil, roles: HostRoles? = nil) {
      (self.address, self.roles) = (address, roles)
    }
  }

  public struct ObservedState: Hashable, Sendable {
    /// This host according to its own settings.
    public var host: Host
    /// The cluster's hosts as this host last saw them.
    public var hosts: HostList
    /// The addresses of the host's interfaces. The first is the most likely new address.
    public var addresses: [IPv4Address]
    public var reserved = ReservedAddresses()
    public var rolesWithFiles: HostRoles = []
    public var addOns: [String] = []
    /// False for a store host whose member has yet to be added again.
    public var hasMemberData = true

    public init(host: Host, hosts: HostList, addresses: [IPv4Address]) {
      (self.host, self.hosts, self.addresses) = (host, hosts, addresses)
    }
  }

  public enum Step: Hashable, Sendable {
    /// Requests that a control plane host update this host's store member and its `Host` record.
    case requestUpdate(Host)
    /// Updates this host's store member and its `Host` record with its own credentials.
    case update(Host)
    /// Stops the components that the host no longer needs, or needs with other flags.
    case stopComponents(for: Host)
    /// Stops the pods and removes their network.
    case stopNode
    case save(Host)
    /// Deletes the keys and the store data of roles that the host does not have.
    case deleteFiles(HostRoles)
  }

  public static func steps(for request: Request, _ observed: ObservedState) throws(HostChangeError)
    -> [Step]
  {
    let old = observed.host
    var new = old
    (new.address, new.roles) = (request.address ?? old.address, request.roles ?? old.roles)
    guard observed.addresses.contains(new.address) else {
      let usable = observed.addresses.filter { !observed.reserved.contains($0) }
      throw request.address == nil
        ? .addressLost(old.address, usable: usable) : .notLocal(new.address, usable: usable)
    }
    let record = observed.hosts[old.name].flatMap { $0.uid == old.uid ? $0 : nil } ?? old
    if request.roles == nil, old.mismatch(with: record) == .rolesChanging {
      throw .rolesChanging(record.roles)
    }
    // Only a host whose address or roles have changed can have files of other roles.
    let unused = old.generation > 0 ? observed.rolesWithFiles.subtracting(old.roles) : []
    var steps: [Step] = unused.isEmpty ? [] : [.deleteFiles(unused)]
    if request.roles != nil {
      guard new.address == old.address else { throw .addressAndRoles }
      steps.append(try roleUpdateStep(to: new, request, observed))
    } else if new.address != old.address {
      if let update = try addressUpdateStep(to: new, request, observed) {
        steps.append(update)
      } else {
        // The store is down until this host starts, so the host agent updates the `Host` record in
        // the store after the start.
        new.generation = max(old.generation, record.generation) + 1
      }
    } else if !request.changesAPIAddress {
      return steps
    }
    let dropped = old.roles.subtracting(new.roles)
    return steps + [.stopComponents(for: new)] + (dropped.contains(.node) ? [.stopNode] : [])
      + [.save(new)] + (dropped.isServer ? [.deleteFiles(dropped.subtracting(.node))] : [])
  }

  private static func roleUpdateStep(to new: Host, _ request: Request, _ observed: ObservedState)
    throws(HostChangeError) -> Step
  {
    let old = observed.host
    // A worker node gets certificates only while its Node exists.
    if new.roles == .node, !old.roles.contains(.node) { throw .nodeRoleFirst(old.roles) }
    if !new.roles.contains(.controlPlane), !observed.addOns.isEmpty {
      throw .addOnsEnabled(observed.addOns)
    }
    if old.roles.contains(.controlPlane) { return .update(new) }
    guard request.hasToken else { throw .tokenRequired(new.roles) }
    return .requestUpdate(new)
  }

  /// Returns the step that stores the new address, or nil if this host has the only store member.
  private static func addressUpdateStep(to new: Host, _ request: Request, _ observed: ObservedState)
    throws(HostChangeError) -> Step?
  {
    try observed.hosts.checkAddress(of: new, reserved: observed.reserved)
    let servers = observed.hosts.servers
    if new.roles.contains(.store) {
      let others =
        request.forcesNewCluster ? 0 : servers.hosts(with: .store, excluding: new.name).count
      if others == 1, observed.hasMemberData { throw .twoMembers }
      if others == 0 {
        guard new.roles.contains(.controlPlane) else { throw .onlyMemberWithoutControlPlane }
        return nil
      }
    }
    // Prefer a request to another control plane host, because a firewall opens only the bootstrap
    // port to an address that is not yet in the host list.
    let isOnlyControlPlaneHost =
      new.roles.contains(.controlPlane)
      && servers.hosts(with: .controlPlane, excluding: new.name).isEmpty
    return isOnlyControlPlaneHost ? .update(new) : .requestUpdate(new)
  }
}

extension Host {
  /// How a host's own settings differ from its record in the store.
  public enum RecordMismatch: Hashable, Sendable {
    /// The store was restored from a backup, or was down during the change.
    case recordOutdated
    /// A change has reached the store but not the host's settings.
    case addressChanging, rolesChanging
  }

  public func mismatch(with record: Host) -> RecordMismatch? {
    if (record.address, record.roles) == (address, roles) { return nil }
    if record.generation <= generation { return .recordOutdated }
    return record.roles == roles ? .addressChanging : .rolesChanging
  }
}
