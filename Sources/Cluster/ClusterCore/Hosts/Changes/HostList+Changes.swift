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
  /// Returns a host's record with the address and roles of `wanted`. The caller has authorized the
  /// request. No other field can change, so a host cannot take another's name or pod range.
  public func record(changedTo wanted: Host, reserved: ReservedAddresses) throws(HostChangeError)
    -> Host
  {
    guard var record = self[wanted.name], record.uid == wanted.uid else {
      throw .notRegistered(wanted.name)
    }
    if (record.address, record.roles) == (wanted.address, wanted.roles) { return record }
    if record.address != wanted.address { try checkAddress(of: wanted, reserved: reserved) }
    for role in [HostRoles.store, .controlPlane]
    where record.roles.subtracting(wanted.roles).contains(role)
      && servers.hosts(with: role, beside: record.name).isEmpty
    {
      throw .lastHost(role)
    }
    (record.address, record.roles) = (wanted.address, wanted.roles)
    record.generation = min(max(record.generation + 1, wanted.generation), Host.generationMax)
    record.isServing = record.isServing && wanted.roles.isServer
    return record
  }

  func checkAddress(of host: Host, reserved: ReservedAddresses) throws(HostChangeError) {
    if let objection = host.objection { throw .invalid(objection) }
    if let other = hosts.first(where: { $0.address == host.address && $0.name != host.name }) {
      throw .addressInUse(host.address, by: other.name)
    }
    if reserved.contains(host.address) { throw .addressReserved(host.address) }
  }
}
