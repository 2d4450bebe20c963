/// The disk space that a backup must leave free. The store needs it, and the node agent evicts pods
/// at half of it.
public enum BackupDiskReserve {
  public static func reservedBytes(onDiskOf totalBytes: UInt64) -> UInt64 {
    min(totalBytes / 10, 1 << 30)
  }
}
