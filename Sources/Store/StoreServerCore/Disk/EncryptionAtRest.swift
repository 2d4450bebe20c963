public import Base

/// The encryption at rest of a member's log commands and checkpoint files.
///
/// Encrypted data starts with the magic `KEELENC\n` and the key's name (u64, little-endian),
/// followed by the ciphertext. No plaintext data starts with that magic.
public struct EncryptionAtRest: Sendable {
  /// The key that encrypts new data. If it is nil, data is written as plaintext.
  public let current: (any EncryptionKey)?
  private let keys: [any EncryptionKey]

  /// The maximum number of bytes that encryption adds, including the header.
  static let overheadBytesMax = 128
  static let headerBytes = 16
  private static let magic: Bytes = "KEELENC\n"

  /// The `previous` keys are used only for decryption.
  public init(current: (any EncryptionKey)? = nil, previous: [any EncryptionKey] = []) {
    self.current = current
    keys = current.map { [$0] + previous } ?? previous
  }

  /// Returns the name of the key that encrypted the bytes, or nil if they are plaintext.
  static func keyName(of stored: Bytes) -> UInt64? {
    guard stored.count >= headerBytes, stored.hasPrefix(magic) else { return nil }
    return (magic.count..<headerBytes).reversed().reduce(0) { $0 << 8 | UInt64(stored[$1]) }
  }

  /// Whether the bytes are encrypted with the current key, or are plaintext if there is none.
  func usesCurrentKey(_ stored: Bytes) -> Bool { Self.keyName(of: stored) == current?.name }

  /// Encrypts the content of a file, or a part of it, if there is a current key.
  func encrypt(_ plain: Bytes, for file: FilePath, part: String = "") -> Bytes {
    guard let current else { return plain }
    var stored = ByteBuffer(capacity: plain.count + Self.overheadBytesMax)
    stored.write(Self.magic)
    stored.write(littleEndian: current.name)
    stored.write(current.seal(plain, context: Bytes(file.text + part)))
    return stored.take()
  }

  /// Decrypts the output of `encrypt` with any of the keys. Plaintext is returned unchanged.
  func decrypt(_ stored: Bytes, of file: FilePath, part: String = "") throws(MemberError) -> Bytes {
    guard let name = Self.keyName(of: stored) else { return stored }
    guard let key = keys.first(where: { $0.name == name }) else {
      throw .keyMissing(file: file, key: name)
    }
    guard let plain = key.open(stored.dropFirst(Self.headerBytes), context: Bytes(file.text + part))
    else { throw .corrupt(file: file, offset: 0) }
    return plain
  }
}
