/// The name and the uids in a host's client certificate.
struct HostCertificateIdentity: Sendable {
  let name: String
  let uids: [String]

  /// Returns the record of the host that has the certificate.
  func host(in list: HostList) throws -> Host {
    guard let host = list[name], uids.contains(host.uid) else {
      throw HostList.Rejection("the host \(name) was removed: run 'keelson reset', then join again")
    }
    return host
  }

  /// Returns the record of a store or control plane host that renews its certificates while the
  /// store is down. This is allowed because the store may need that host's member for a quorum. The
  /// member can be a voter before its host is in `servers`.
  func serverRecord(in servers: HostList, history: HostMembershipHistory) throws -> Host? {
    let known = history.includingUnregisteredHosts(servers)
    return known[name]?.roles.isServer == true ? try host(in: known) : nil
  }
}
