/// The limits that several targets share. Each target's own limits are in its own `Limits`.
public enum Limits {
  /// etcd's `--max-request-bytes` default: 1.5 MiB for a request's encoding.
  public static let requestBytesMax = 1_572_864
  /// etcd's `--max-txn-ops` default.
  public static let transactionOperationsMax = 128
  /// etcd's `--quota-backend-bytes` default: 2 GiB.
  public static let quotaBackendBytes: UInt64 = 2 << 30
  /// The minimum length at which bytes are written to a file or a socket without copying, in a
  /// separate system call. It is cheaper to copy shorter ones together first.
  public static let sharedBytesMin = 32 << 10
}
