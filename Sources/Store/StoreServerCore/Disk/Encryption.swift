public import Base

/// Says how a member keeps the commands in its log and the files of its checkpoints.
///
/// Encrypted data begins with the magic `KEELENC\n` and the key's name (u64, little-endian), and
/// the ciphertext follows. Nothing that is stored in the clear begins like that.
public struct Encryption: Sendable {
  /// This key encrypts whatever is written. With nil, everything is written in the clear.
  public let current: (any EncryptionKey)?
  private let keys: [any EncryptionKey]

  /// No key makes what it encrypts longer by more bytes, the header included.
  static let overheadBytesMax = 128
  static let headerBytes = 16
  private static let magic: Bytes = "KEELENC\n"

  /// The `previous` keys only decrypt.
  public init(current: (any EncryptionKey)? = nil, previous: [any EncryptionKey] = []) {
    self.current = current
    keys = current.map { [$0] + previous } ?? previous
  }

  /// Returns the name of the key that stored bytes are encrypted with; nil where they are not.
  static func keyName(of stored: Bytes) -> UInt64? {
    guard stored.count >= headerBytes, stored.hasPrefix(magic) else { return nil }
    return (magic.count..<headerBytes).reversed().reduce(0) { $0 << 8 | UInt64(stored[$1]) }
  }

  /// Whether bytes are stored as they would be stored now.
  func isCurrent(_ stored: Bytes) -> Bool { Self.keyName(of: stored) == current?.name }

  /// Returns what is to be stored for the content of a file, or for a part of it.
  func seal(_ plain: Bytes, for file: FilePath, part: String = "") -> Bytes {
    guard let current else { return plain }
    var stored = ByteBuffer(capacity: plain.count + Self.overheadBytesMax)
    stored.write(Self.magic)
    stored.write(littleEndian: current.name)
    stored.write(current.seal(plain, context: Bytes(file.text + part)))
    return stored.take()
  }

  /// Reads what `seal` has returned with any of the keys, or with none.
  func open(_ stored: Bytes, of file: FilePath, part: String = "") throws(MemberError) -> Bytes {
    guard let name = Self.keyName(of: stored) else { return stored }
    guard let key = keys.first(where: { $0.name == name }) else {
      throw .keyMissing(file: file, key: name)
    }
    guard let plain = key.open(stored.dropFirst(Self.headerBytes), context: Bytes(file.text + part))
    else { throw .corrupt(file: file, offset: 0) }
    return plain
  }
}
