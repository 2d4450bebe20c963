public import Base
import NetworkModel
import Objects

/// Decides what the proxy writes to its disk cache.
///
/// Changes are appended, so a change costs the size of its records. The file is rewritten when the
/// appended blocks are larger than the first one.
public struct ServiceCacheWriter: Sendable {
  private let node: String
  private var entries: [Bytes: Bytes] = [:]
  private var unsaved: Set<Bytes> = []
  private var wireGuardEntries: [Bytes] = []
  private var podEntries: [Bytes] = []
  /// The number of bytes that can be appended before a rewrite. Nil forces a rewrite.
  private var appendableBytes: Int?
  private var hasLocalChanges = false

  public enum FileWrite: Sendable {
    case replace(Bytes)
    case append(Bytes)
  }

  static let bootKey = Bytes("boot")
  /// The prefix of the entries that map a pod IP to the pod's UID.
  static let podPrefix = Bytes("pod/")
  private static let appendableBytesMin = 256 << 10

  public init(node: String, boot: String) {
    self.node = node
    entries[Self.bootKey] = Bytes(boot)
  }

  public mutating func apply(_ batch: NetworkChangeBatch) {
    for change in batch.changes {
      setEntry(change.key.bytes, to: change.value)
      if case .endpoints(_, _, let record?) = change,
        record.endpoints.contains(where: { $0.node == node })
      {
        hasLocalChanges = true
      }
    }
    guard let keys = batch.wireGuardKeys else { return }
    wireGuardEntries = replaceEntries(
      wireGuardEntries, with: keys.map { (WireGuardKey.storeKey($0), Bytes($1.description)) })
  }

  /// Returns whether endpoints on this node have changed. The caller must then call `setPods`.
  public mutating func beginReadingPods() -> Bool { exchange(&hasLocalChanges, with: false) }

  /// Records which pods have the addresses of this node's endpoints.
  public mutating func setPods(_ pods: [String: LocalPod]) {
    let owners = pods.flatMap { uid, pod in
      pod.addresses.map { (Bytes(joining: [Self.podPrefix, Bytes($0.description)]), Bytes(uid)) }
    }
    podEntries = replaceEntries(podEntries, with: owners)
  }

  /// Returns nil if the file is up to date.
  public mutating func nextWrite() -> FileWrite? {
    let changed = exchange(&unsaved, with: [])
    if let appendable = appendableBytes {
      guard !changed.isEmpty else { return nil }
      let block = CacheFile.encodeBlock(changed.map { ($0, entries[$0] ?? Bytes()) })
      appendableBytes = appendable - block.count
      if block.count <= appendable { return .append(block) }
    }
    let file = CacheFile.encode(entries)
    appendableBytes = max(file.count, Self.appendableBytesMin)
    return .replace(file)
  }

  public mutating func writeFailed() { appendableBytes = nil }

  private mutating func setEntry(_ key: Bytes, to value: Bytes?) {
    if exchange(&entries[key], with: value) != value { unsaved.insert(key) }
  }

  /// Removes the keys in `old`, writes the entries in `new`, and returns the keys of `new`.
  private mutating func replaceEntries(_ old: [Bytes], with new: [(Bytes, Bytes)]) -> [Bytes] {
    let keys = new.map(\.0)
    for key in Set(old).subtracting(keys) { setEntry(key, to: nil) }
    for (key, value) in new { setEntry(key, to: value) }
    return keys
  }
}
