/// The limits that several targets share. Each target's own limits are in its own `Limits`.
public enum Limits {
  /// etcd's `--max-request-bytes` default: 1.5 MiB for a request's encoding.
  public static let requestBytesMax = 1_572_864
  /// etcd's `--max-txn-ops` default.
  public static let transactionOperationsMax = 128
  /// etcd's `--quota-backend-bytes` default: 2 GiB.
  public static let quotaBackendBytes: UInt64 = 2 << 30
  /// The minimum length at which a payload is written to a file or a socket in its own system call,
  /// without being copied. Shorter payloads are cheaper to copy into one buffer first.
  public static let sharedBytesMin = 32 << 10
}
