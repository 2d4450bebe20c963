public import Base
public import JSON

/// The hosts of a cluster, sorted by name. It validates joins and removals.
public struct HostList: Hashable, Sendable {
  public let hosts: [Host]

  /// The reason why a change to the host list is rejected, as a message for the user.
  public struct Rejection: AdvisingError, Hashable {
    public let message: String
    public var advice: String { "" }

    public init(_ message: String) {
      self.message = message
    }
  }

  public init(_ hosts: [Host] = []) {
    self.hosts = hosts.sorted { $0.name < $1.name }
  }

  public init?(_ json: JSONValue?) {
    guard let values = json?.array else { return nil }
    self.init(values.compactMap { Host($0) })
    guard hosts.count == values.count else { return nil }
  }

  public var json: JSONValue { .array(hosts.map(\.json)) }

  public subscript(name: String) -> Host? { hosts.first { $0.name == name } }

  public func contains(_ host: Host) -> Bool { self[host.name]?.uid == host.uid }

  /// The serving store and control plane hosts. Every host saves a copy of this list.
  public var servers: HostList { HostList(hosts.filter { $0.roles.isServer && $0.isServing }) }

  public func hosts(with role: HostRoles, excluding name: String) -> [Host] {
    hosts.filter { $0.roles.contains(role) && $0.name != name }
  }

  /// Returns the record for a joining host. `hasNode` is true if a Node with its name exists.
  ///
  /// A name that is in use needs a token that replaces it, or the same `uid`, which shows that the
  /// host is repeating an interrupted join.
  public func recordForJoiningHost(
    _ joiningHost: Host, as uid: String, podRange: IPv4Range, apiAddress: IPv4Address?,
    replacing replaced: JoinTokenRecord.ReplacedHost? = nil, hasNode: Bool = false
  ) throws(Rejection) -> Host {
    if let validationError = joiningHost.validationError { throw Rejection(validationError) }
    var host = Host(name: joiningHost.name, address: joiningHost.address, roles: joiningHost.roles)
    host.uid = uid
    if let other = hosts.first(where: { $0.address == host.address && $0.name != host.name }) {
      throw Rejection(
        "the address \(host.address) is already used by \(other.name)"
          + Self.removalAdvice(of: other))
    }
    guard host.address != apiAddress else {
      throw Rejection(
        "\(host.address) is the virtual IP of the API servers: use a different --address")
    }
    if let replaced, replaced.name != host.name {
      throw Rejection(
        "the join token is valid only for the host \(replaced.name): "
          + "use --name \(replaced.name), or create another token")
    }
    let mayReplace = replaced != nil && replaced?.uid == self[host.name]?.uid
    let advice =
      ": use a different --name, or replace the existing host by joining with a token from "
      + "'keelson token create --roles "
      + "\(host.roles) --replace \(host.name)'"
    if let existing = self[host.name] {
      guard existing.address == host.address, existing.roles == host.roles else {
        throw Rejection(
          "the name \(existing.name) is already used by a host at \(existing.address) "
            + "(roles: \(existing.roles)): use a different --name"
            + Self.removalAdvice(of: existing))
      }
      guard mayReplace || existing.uid == uid else {
        throw Rejection("the host \(host.name) has already joined" + advice)
      }
      host.podRangeIndex = existing.podRangeIndex
      return host
    }
    guard mayReplace || !hasNode else {
      throw Rejection(
        "the Node \(host.name) already exists" + advice
          + "; if the Node is no longer needed, run 'kubectl delete node \(host.name)'")
    }
    let usedIndexes = Set(hosts.map(\.podRangeIndex))
    while usedIndexes.contains(host.podRangeIndex) { host.podRangeIndex += 1 }
    guard podRange.subnet(host.podRangeIndex, prefixLength: 24) != nil else {
      throw Rejection(
        "cannot add a host: the pod CIDR \(podRange) has no free /24 subnet; "
          + "all \(hosts.count) are assigned to other hosts")
    }
    return host
  }

  /// Returns the one host whose removal or replacement turned this list into `next`. Any other
  /// change, such as an accidental deletion of all keys, returns nil so that a restore can undo it.
  public func host(removedIn next: HostList) -> Host? {
    let remaining = Set(next.hosts.map(\.uid))
    let removed = hosts.filter { !remaining.contains($0.uid) }
    let roles = next.hosts.reduce(HostRoles()) { $0.union($1.roles) }
    return removed.count == 1 && roles.isSuperset(of: [.store, .controlPlane]) ? removed.first : nil
  }

  /// Returns the host's record, and throws if the cluster cannot run without the host.
  @discardableResult public func requireRemovableHost(of name: String) throws(Rejection) -> Host {
    guard let host = self[name] else { throw Rejection("host \"\(name)\" not found") }
    for role in [HostRoles.store, .controlPlane]
    where host.roles.contains(role) && servers.hosts(with: role, excluding: name).isEmpty {
      throw Rejection(
        "cannot remove \(name): it is the cluster's last host with the role \(role); "
          + "first join another host with that role")
    }
    return host
  }

  private static func removalAdvice(of host: Host) -> String {
    "; if that host no longer exists, run 'keelson hosts remove \(host.name)'"
  }
}
