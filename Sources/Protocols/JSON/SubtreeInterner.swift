import Base

/// A table of the subtrees that many documents have in common, such as the containers of a
/// Deployment's pods, or of successive versions of one pod. Each is stored once, as a
/// `LazyJSONObject`. Longer strings are interned too.
///
/// A subtree is an object that is the value of one of the named members, or an element of that
/// value. It stays in the table at least as long as a value refers to it.
public struct SubtreeInterner: Sendable {
  /// The range of text lengths, in bytes, for which a lookup is worthwhile.
  static let bytes = 24...32768
  private static let slackBytes = 128 << 10
  /// The length of the prefix that is hashed to index `recent`. Shorter subtrees are not indexed
  /// there.
  private static let prefixBytes = 128
  private static let recentCount = 2048

  private let names: [String]
  /// The subtrees by the checksum of their text. On a collision, the later one is kept.
  private var objects: [UInt32: LazyJSONObject] = [:]
  /// The checksums of recently read subtrees, by a hash of their first bytes.
  private var recent: [UInt32] = []
  /// Unused entries are removed when this many more bytes have been added.
  private var bytesUntilSweep = Self.slackBytes
  private var texts = InternedStrings()

  /// Shares the subtrees below members with these names, at any depth.
  public init(below names: [String]) {
    self.names = names
  }

  public var count: Int { objects.count }

  /// Decodes a range of valid UTF-8. Unless sharing is disabled, the string shares the storage of
  /// an equal recent one.
  mutating func internString(_ range: Range<Int>, of text: [UInt8]) -> String {
    guard InternedStrings.bytes.contains(range.count), !names.isEmpty else {
      return String(decoding: text, in: range)
    }
    return texts.intern(range, of: text)
  }

  func sharesSubtrees(below name: String) -> Bool {
    for index in names.indices where names[index].hasSameBytes(of: name) { return true }
    return false
  }

  /// Returns the recently read compact subtree that is a prefix of `text`, if any. No object's text
  /// is a prefix of another's, so the caller need not find the end of the object first.
  func recentObject(atStartOf text: Bytes) -> LazyJSONObject? {
    guard !recent.isEmpty, let slot = Self.recentSlotIndex(of: text),
      let object = objects[recent[slot]], object.isCompact, text.hasPrefix(object.text)
    else { return nil }
    return object
  }

  mutating func cachedObject(of text: Bytes) -> LazyJSONObject? {
    let checksum = CRC32C.checksum(text)
    if let slot = Self.recentSlotIndex(of: text) {
      if recent.isEmpty { recent = [UInt32](repeating: 0, count: Self.recentCount) }
      recent[slot] = checksum
    }
    return objects[checksum].flatMap { $0.text == text ? $0 : nil }
  }

  private static func recentSlotIndex(of text: Bytes) -> Int? {
    text.count < prefixBytes ? nil : Int(CRC32C.checksum(text.prefix(prefixBytes))) % recentCount
  }

  mutating func insert(_ object: LazyJSONObject) {
    objects[CRC32C.checksum(object.text)] = object
    bytesUntilSweep -= object.text.count
    if bytesUntilSweep < 0 { removeUnused() }
  }

  private mutating func removeUnused() {
    var unused: [UInt32] = []
    var usedBytes = 0
    // Iterating over `indices` would hold a second reference to the dictionary's storage, so a
    // removal would copy it.
    var index = objects.startIndex
    while index != objects.endIndex {
      if isKnownUniquelyReferenced(&objects.values[index]) {
        unused.append(objects.keys[index])
      } else {
        usedBytes += objects.values[index].text.count
      }
      index = objects.index(after: index)
    }
    for checksum in unused { objects[checksum] = nil }
    bytesUntilSweep = Self.slackBytes + usedBytes / 8
  }
}
