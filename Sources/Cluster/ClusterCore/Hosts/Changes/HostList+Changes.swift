public import Base

/// The addresses that no host may have: those of the API, of pods and of Services.
public struct ReservedAddresses: Hashable, Sendable {
  private let ranges: [IPv4Range]

  public init(_ ranges: [IPv4Range] = []) {
    self.ranges = ranges
  }

  func contains(_ address: IPv4Address) -> Bool { ranges.contains { $0.contains(address) } }
}

extension HostList {
  /// Returns a host's record with the address and roles of `desired`. The caller has authorized the
  /// request. No other field can change, so a host cannot take another's name or pod range.
  public func hostRecord(changedTo desired: Host, reserved: ReservedAddresses)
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

  func checkAddress(of host: Host, reserved: ReservedAddresses) throws(HostChangeError) {
    if let validationError = host.validationError { throw .invalid(validationError) }
    if let other = hosts.first(where: { $0.address == host.address && $0.name != host.name }) {
      throw .addressInUse(host.address, by: other.name)
    }
    if reserved.contains(host.address) { throw .addressReserved(host.address) }
  }
}
