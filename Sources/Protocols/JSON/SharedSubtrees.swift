import Base

/// A table of the subtrees that many documents have in common, such as the containers of a
/// Deployment's pods, or of successive versions of one pod. Each is held once, as an
/// `EncodedObject`. Longer strings are held once too.
///
/// A subtree is an object that is the value of one of the named members, or an element of that
/// value. It stays in the table at least as long as a value refers to it.
public struct SharedSubtrees: Sendable {
  /// Texts of other lengths, in bytes, are not worth a lookup.
  static let bytes = 24...32768
  private static let slackBytes = 128 << 10

  private let names: [String]
  /// By the checksum of the text. If two texts collide, the later one replaces the other.
  private var objects: [UInt32: EncodedObject] = [:]
  /// Unused entries are removed when this many more bytes have been added.
  private var bytesUntilSweep = Self.slackBytes
  /// Nil if nothing is shared.
  private var texts: SharedTexts?

  /// Shares the subtrees below members with these names, at any depth.
  public init(below names: [String]) {
    self.names = names
    texts = names.isEmpty ? nil : SharedTexts()
  }

  /// The number of subtrees in the table.
  public var count: Int { objects.count }

  /// Returns nil for invalid UTF-8.
  mutating func text(of bytes: ArraySlice<UInt8>) -> String? {
    guard SharedTexts.bytes.contains(bytes.count), texts != nil else {
      return String(utf8: bytes)
    }
    return texts?.text(of: bytes)
  }

  func sharesSubtrees(below name: String) -> Bool {
    let count = name.utf8.count
    for index in names.indices where names[index].utf8.count == count {
      if names[index].hasBytes(of: name) { return true }
    }
    return false
  }

  func object(of text: Bytes) -> EncodedObject? {
    objects[CRC32C.checksum(text)].flatMap { $0.text == text ? $0 : nil }
  }

  mutating func insert(_ object: EncodedObject) {
    objects[CRC32C.checksum(object.text)] = object
    bytesUntilSweep -= object.text.count
    if bytesUntilSweep < 0 { removeUnused() }
  }

  private mutating func removeUnused() {
    var unused: [UInt32] = []
    var usedBytes = 0
    // `indices` would hold a second reference to the dictionary's storage.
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
