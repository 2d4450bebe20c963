public import Base

/// One key of a bucket, with its value.
public struct BoltEntry: Hashable, Sendable {
  public let key: Bytes
  public let value: Bytes

  public init(key: Bytes, value: Bytes) {
    self.key = key
    self.value = value
  }
}

/// The layout of a bbolt file, version 2, in which etcd keeps its data and sends its backups.
///
/// The file is a sequence of pages, and each bucket is a B+ tree of pages. Numbers are
/// little-endian.
///
///     page      number u64, kind u16, elements u16, further pages u32, the elements, their bytes
///     branch    element: distance to its key u32, key length u32, child page u64
///     leaf      element: flags u32, distance to its key u32, key length u32, value length u32
///     meta      magic, version, page size, flags (u32 each), root bucket, free list's page,
///               pages in all, transaction, FNV-1a of all that (u64 each)
///     bucket    root page u64, sequence u64; with root 0 its only leaf follows
///
/// Pages 0 and 1 are meta pages; the one with the later transaction is current. The root bucket
/// contains the other buckets by name.
enum BoltPage {
  enum Kind: UInt16 {
    case branch = 0x01
    case leaf = 0x02
    case meta = 0x04
    case freeList = 0x10
  }

  static let magic: UInt32 = 0xED0C_DAED
  static let version: UInt32 = 2
  /// The page size for writing. Files from other machines may use other sizes.
  static let bytes = 4096
  static let headerBytes = 16
  static let elementBytes = 16
  static let bucketBytes = 16
  /// The bytes of a meta page that its checksum covers.
  static let metaBytes = 56
  static let bucketFlag: UInt32 = 1

  static func checksum(_ meta: Bytes) -> UInt64 { FNV1a.hash(meta.array) }

  static func pageCount(of count: Int) -> Int { (count + bytes - 1) / bytes }
}
