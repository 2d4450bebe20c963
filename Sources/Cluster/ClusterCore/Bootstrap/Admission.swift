public import Base

/// A request to join, as a control plane host sees it after it has accepted the token.
public struct JoinRequest: Hashable, Sendable {
  public var joiningHost: Host
  public var podRange: IPv4Range
  public var apiAddress: IPv4Address?
  public var replaced: JoinTokenRecord.ReplacedHost?
  /// Whether a Node has the joining host's name.
  public var hasNode = false

  public init(joiningHost: Host, podRange: IPv4Range) {
    (self.joiningHost, self.podRange) = (joiningHost, podRange)
  }

  /// Returns the record to store. The uid is derived with `digest`, which hashes a string with the
  /// joining host's secret. Every host can read the uid, but only the joining host can repeat its
  /// join.
  public func recordForJoiningHost(
    in list: HostList, history: HostMembershipHistory, digest: (String) -> String
  )
    throws(HostList.Rejection) -> Host
  {
    // The uid of a removed host is never used again.
    var uid = joiningHost.name
    repeat {
      uid = String(digest(uid).prefix(Host.uidLength))
    } while history.removed.contains(uid)
    return try history.includingUnregisteredHosts(list).recordForJoiningHost(
      joiningHost, as: uid, podRange: podRange, apiAddress: apiAddress, replacing: replaced,
      hasNode: hasNode)
  }
}

/// The name and the uids in a host's client certificate.
public struct HostCertificateIdentity: Hashable, Sendable {
  public let name: String
  public let uids: [String]

  public enum RenewalDecision: Hashable, Sendable {
    case issue(Host)
    /// The store has lost the node's `Host` record, which is written again before issuance.
    case register(Host)
  }

  public init(name: String, uids: [String]) {
    (self.name, self.uids) = (name, uids)
  }

  /// Returns the record of the host that has the certificate.
  public func host(in list: HostList) throws(HostList.Rejection) -> Host {
    guard let host = list[name], uids.contains(host.uid) else {
      throw .init("the host \(name) was removed: run 'keelson reset', then join again")
    }
    return host
  }

  /// Returns the record of a store or control plane host that renews its certificates while the
  /// store is down. This is allowed because the store may need that host's member for a quorum. The
  /// member can be a voter before its host is in `servers`.
  public func serverRecord(in servers: HostList, history: HostMembershipHistory) throws(HostList
    .Rejection)
    -> Host?
  {
    let known = history.includingUnregisteredHosts(servers)
    return known[name]?.roles.isServer == true ? try host(in: known) : nil
  }

  /// `claimed` is the `Host` that the request contains. `list` must contain no removed hosts.
  public func decideRenewal(
    claiming claimed: Host?, in list: HostList, podRange: IPv4Range, apiAddress: IPv4Address?
  ) throws(HostList.Rejection) -> RenewalDecision {
    guard let node = claimed, node.roles == .node, list[node.name]?.uid != node.uid else {
      return .issue(try host(in: list))
    }
    // The certificate proves the name and the uid.
    _ = try host(in: HostList([node]))
    guard node.validationError == nil, node.address != apiAddress,
      podRange.subnet(node.podRangeIndex, prefixLength: 24) != nil
    else { throw .init("the host's address or pod range is invalid") }
    return .register(node)
  }
}
