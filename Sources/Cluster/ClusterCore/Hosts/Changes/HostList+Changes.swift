import Base

extension HostList {
  /// Returns a host's record with the address and roles of `desired`. The caller has authorized the
  /// request. No other field can change, so a host cannot take another's name or pod range.
  func hostRecord(changedTo desired: Host, reserved: [IPv4Range])
    throws(HostChangeError) -> Host
  {
    guard var record = self[desired.name], record.uid == desired.uid else {
      throw .notRegistered(desired.name)
    }
    if (record.address, record.roles) == (desired.address, desired.roles) { return record }
    if record.address != desired.address { try checkAddress(of: desired, reserved: reserved) }
    for role in [HostRoles.store, .controlPlane]
    where record.roles.subtracting(desired.roles).contains(role)
      && servers.hosts(with: role, excluding: record.name).isEmpty
    {
      throw .lastHost(role)
    }
    (record.address, record.roles) = (desired.address, desired.roles)
    record.generation = min(max(record.generation + 1, desired.generation), Host.generationMax)
    record.isServing = record.isServing && desired.roles.isServer
    return record
  }

  func checkAddress(of host: Host, reserved: [IPv4Range]) throws(HostChangeError) {
    if let validationError = host.validationError { throw .invalid(validationError) }
    if let other = hosts.first(where: { $0.address == host.address && $0.name != host.name }) {
      throw .addressInUse(host.address, by: other.name)
    }
    if reserved.covers(host.address) { throw .addressReserved(host.address) }
  }
}

extension [IPv4Range] {
  func covers(_ address: IPv4Address) -> Bool { contains { $0.contains(address) } }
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
