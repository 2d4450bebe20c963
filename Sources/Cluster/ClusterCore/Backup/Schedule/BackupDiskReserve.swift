/// The disk space that a backup must leave free for the store. It is twice the threshold at which
/// the node agent evicts pods.
public enum BackupDiskReserve {
  public static func reservedBytes(onDiskOf totalBytes: UInt64) -> UInt64 {
    min(totalBytes / 10, 1 << 30)
  }
}
