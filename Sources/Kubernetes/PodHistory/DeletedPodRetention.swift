public import Base

/// Decides which files of deleted pods a node retains: those of the last day, up to a size limit.
///
/// Over the limit, the namespace that uses the most space loses its oldest pod. A flood of Jobs in
/// one namespace therefore does not evict a single crash in another.
public struct DeletedPodRetention: Sendable {
  private let bytesMax: Int
  private var namespaces: [String: NamespaceFiles] = [:]
  private var bytes = 0

  /// The files of one namespace, oldest first.
  private struct NamespaceFiles {
    var files: [(name: DeletedPodFileName, bytes: Int)] = []
    var bytes = 0
  }

  /// The minimum size that a file counts as, which bounds the number of files that a search reads.
  static let fileBytesMin = 16 << 10

  public init(bytesMax: Int = 256 << 20) {
    self.bytesMax = bytesMax
  }

  /// Adds a file, and returns the files that must be deleted to make room. Add files oldest first.
  public mutating func addFile(_ name: DeletedPodFileName, bytes size: Int) -> [DeletedPodFileName]
  {
    let size = max(size, Self.fileBytesMin)
    namespaces[name.namespace, default: NamespaceFiles()].files.append((name, size))
    namespaces[name.namespace]?.bytes += size
    bytes += size
    var removed: [DeletedPodFileName] = []
    while bytes > bytesMax, let namespace = largestNamespace {
      removed += removeOldestFiles(from: namespace, count: 1)
    }
    return removed
  }

  /// Removes and returns the files that are older than a day.
  public mutating func removeExpiredFiles(at now: WallTime) -> [DeletedPodFileName] {
    namespaces.keys.sorted().flatMap { namespace in
      let count = namespaces[namespace]?.files.prefix { $0.name.isExpired(at: now) }.count
      return removeOldestFiles(from: namespace, count: count ?? 0)
    }
  }

  /// The namespace that uses the most space. On a tie, it is the one with the oldest file.
  private var largestNamespace: String? {
    namespaces.max { left, right in
      (left.value.bytes, right.value.files[0].name) < (right.value.bytes, left.value.files[0].name)
    }?.key
  }

  private mutating func removeOldestFiles(from namespace: String, count: Int)
    -> [DeletedPodFileName]
  {
    guard var entry = namespaces.removeValue(forKey: namespace) else { return [] }
    let removed = Array(entry.files.prefix(count))
    let freed = removed.map(\.bytes).reduce(0, +)
    entry.files.removeFirst(count)
    entry.bytes -= freed
    bytes -= freed
    if !entry.files.isEmpty { namespaces[namespace] = entry }
    return removed.map(\.name)
  }
}
