public import Base

/// The reason why a lifecycle command does not continue.
public enum LifecycleError: AdvisingError, Hashable {
  case singleHostClusterExists(directory: String)
  case alreadyJoined(host: String)
  case hostRemoved(String)
  /// This host has stopped, because a cluster that was restored at the given address has replaced
  /// it.
  case hostReplaced(by: IPv4Address)
  /// The store does not list the member whose data this host has.
  case memberOutdated(String, server: IPv4Address?)
  case memberDataMissing(directory: String)
  case restoreUnfinished(directory: String)
  case apiAddressServed(IPv4Address)
  case oldServersRunning
  case notRunning
  /// The cluster would lose the described data with the host.
  case onlyCopy(host: String, [String])
  /// These hosts have not applied the previous step of a CA rotation.
  case rotationPending(hosts: [String])

  public var message: String {
    switch self {
    case .singleHostClusterExists(let directory):
      "\(directory) already contains a single-host cluster"
    case .alreadyJoined(let host): "this host is already in a cluster, under the name \(host)"
    case .hostRemoved(let host): "the host \(host) was removed from its cluster"
    case .hostReplaced(let address):
      "this host has stopped because its cluster was restored on \(address); its data is unchanged"
    case .memberOutdated(let member, _):
      "\(member) is no longer a member of the store, for example because of a restore"
    case .memberDataMissing(let directory):
      "\(directory) contains no data, and the store has no other member to copy it from"
    case .restoreUnfinished(let directory): "a restore in \(directory) has not finished"
    case .apiAddressServed(let address):
      "another host serves this cluster at the API virtual IP \(address), probably after a restore"
    case .oldServersRunning: "this host has reconnected to its old servers, which are still running"
    case .notRunning: "the cluster is not running on this host"
    case .onlyCopy(let host, let lines):
      "cannot remove \(host), because only this host has:" + lines.map { "\n  - " + $0 }.joined()
    case .rotationPending(let hosts):
      "cannot continue the CA rotation, because these hosts have not applied the previous step "
        + "and would lose access to the cluster: \(hosts.joined(separator: ", "))"
    }
  }

  public var advice: String {
    switch self {
    case .singleHostClusterExists:
      "to let other hosts join that cluster, run 'keelson init --convert'; to delete it "
        + "and its data, run 'keelson down --purge'"
    case .alreadyJoined:
      "run 'keelson up' to start it, or 'keelson reset' to leave the cluster; to change "
        + "its address or roles, see 'keelson help host-changes'"
    case .hostRemoved:
      "run 'keelson reset --force' (volumes are kept), then run 'keelson join' again"
    case .hostReplaced(let address):
      "to keep this host's data, run 'keelson down' on \(address), then 'keelson up "
        + "--ignore-restore' here; to join the restored cluster, run 'keelson reset --force' "
        + "(deletes this host's store data, keeps volumes), then 'keelson join'"
    case .memberOutdated(_, let server):
      "to move its data aside and rejoin, run 'keelson up --server "
        + "\(server?.description ?? "ADDRESS")'"
    case .memberDataMissing:
      "mount the disk that has the data, or run 'keelson restore FILE' with a backup"
    case .restoreUnfinished: "run 'keelson restore FILE' again"
    case .apiAddressServed:
      "to join the restored cluster, run 'keelson reset --force' (volumes are kept) and then "
        + "'keelson join'; to use this host's data instead, run 'keelson down' on the other host"
    case .oldServersRunning: "run 'keelson down' on them, then run this command again"
    case .notRunning: "run 'keelson up' to start it with this version"
    case .onlyCopy(let host, _):
      "to move the data first, run 'keelson hosts retire \(host)' on a control plane host; to leave "
        + "the cluster without it, use --yes (volumes and add-on data stay on this disk)"
    case .rotationPending:
      "start, upgrade or remove these hosts (see 'keelson status'); to continue without them, "
        + "see --force in 'keelson help pki'"
    }
  }
}
