public import Base

/// The reason why a restore does not start. Nothing has been changed.
public enum RestoreRejection: Error, Hashable, Sendable {
  case otherCluster
  /// The cluster was converted between single-host and multi-host. The value is its current kind.
  case otherKind(isMultiHost: Bool)
  case clockIsBehind(created: WallTime)
  case oldServersRunning([String])
  case apiAddressInUse(IPv4Address)
  case balancerAddressInUse(IPv4Address)
  case diskIsFull(requiredBytes: UInt64, available: UInt64)
  case hostWasRemoved(String)
  /// The new host has the name or the address of this host, which stays in the cluster.
  case conflict(Host)
  case noPodRange
  case encryptionIsUnknown

  public var message: String {
    switch self {
    case .otherCluster: "the cluster directory contains a different cluster"
    case .otherKind(let isMultiHost):
      "this is a \(isMultiHost ? "multi" : "single")-host cluster, but the backup is of a "
        + "\(isMultiHost ? "single" : "multi")-host cluster"
    case .clockIsBehind(let created):
      "this host's clock is earlier than the time of the backup (\(created.rfc3339))"
    case .oldServersRunning(let hosts):
      "the old cluster is still running on \(hosts.joined(separator: ", ")), "
        + "so a restore would create a second cluster with the same keys"
    case .apiAddressInUse(let address):
      "another host uses the API virtual IP \(address), so the old cluster may still be running"
    case .balancerAddressInUse(let address):
      "an old server is on and another host uses the load balancer IP \(address), so the old "
        + "cluster may still be running"
    case .diskIsFull(let required, let available):
      "\((required >> 20) + 1) MiB of disk space are required, but \(available >> 20) MiB are free"
    case .hostWasRemoved(let name): "the host \(name) was removed from the cluster"
    case .conflict(let host):
      "this host has the name or the address of the node \(host.name) (\(host.address))"
    case .noPodRange: "the pod CIDR has no free /24 subnet for this host"
    case .encryptionIsUnknown:
      "the backup is from a host without a store member, so it has no store encryption key, "
        + "even if the store was encrypted"
    }
  }

  public var advice: String {
    switch self {
    case .otherCluster, .otherKind:
      "choose another --dir, or delete that cluster with 'keelson down --purge' (single host) or "
        + "'keelson reset'"
    case .clockIsBehind: "correct the clock"
    case .oldServersRunning:
      "run 'keelson down' on each of these hosts; if another program is responding, use --force; "
        + "to test a backup, use --rehearse"
    case .apiAddressInUse:
      "stop that host, or set --api-address to another address or to none; to test a backup, use --rehearse"
    case .balancerAddressInUse:
      "if the old cluster is stopped, use --force; to test a backup, use --rehearse"
    case .diskIsFull: "free up disk space, or choose another --dir"
    case .hostWasRemoved: "run 'keelson reset --force' first (volumes are kept)"
    case .conflict: "use a different --name or --address; to replace that node, use both of its own"
    case .noPodRange: "use --name with the name of an old control plane host"
    case .encryptionIsUnknown:
      "save any key as pki/store-encryption.key in the cluster directory (see 'keelson help "
        + "encryption'), or use --allow-unencrypted"
    }
  }
}
