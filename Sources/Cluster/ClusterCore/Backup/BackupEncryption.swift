public import Base

/// Authenticated encryption that adds 32 bytes to each message.
public protocol BackupCipher {
  func seal(_ plain: Bytes, context: Bytes) -> Bytes
  func open(_ sealed: Bytes, context: Bytes) -> Bytes?
}

/// The parameters that turn a passphrase into the key of one archive, with PBKDF2-HMAC-SHA256.
public struct BackupKeyParameters: Hashable, Sendable {
  public static let saltBytes = 32
  /// The limit on PBKDF2 iterations, which bounds the CPU time that a corrupt header can cost.
  static let iterationsMax: UInt32 = 1 << 24

  public let salt: Bytes
  public let iterations: UInt32

  public init(salt: Bytes, iterations: UInt32 = 600_000) {
    precondition(salt.count == Self.saltBytes, "the salt has a fixed size")
    (self.salt, self.iterations) = (salt, iterations)
  }
}

/// The encrypted form of an archive: a header, an empty message, and the tar file in chunks.
///
/// The header is the magic `KEELBAK\n`, the version and the iterations as little-endian u32, and
/// the salt. The empty message distinguishes a wrong passphrase from damaged data. Each message
/// authenticates the header and its own index, which detects reordering. Only the last chunk is
/// shorter than 64 KiB, which detects truncation.
struct BackupEncryption {
  static let magic: Bytes = "KEELBAK\n"
  static let chunkBytes = 64 << 10
  static let sealedChunkBytes = chunkBytes + overheadBytes
  /// The size of the header and the empty message.
  static let startBytes = headerBytes + overheadBytes
  private static let headerBytes = 16 + BackupKeyParameters.saltBytes
  private static let overheadBytes = 32
  private static let version: UInt32 = 1

  let header: Bytes
  private let cipher: any BackupCipher
  private var index: UInt64 = 0

  init(_ parameters: BackupKeyParameters, cipher: any BackupCipher) {
    var buffer = ByteBuffer()
    buffer.write(Self.magic)
    buffer.write(littleEndian: Self.version)
    buffer.write(littleEndian: parameters.iterations)
    buffer.write(parameters.salt)
    (header, self.cipher) = (buffer.take(), cipher)
  }

  /// Reads the first `startBytes` of an archive. Returns nil if it is not encrypted.
  init?(start: Bytes, makeCipher: ((BackupKeyParameters) -> any BackupCipher)?)
    throws(BackupArchiveError)
  {
    func readUInt32(at offset: Int) -> UInt32 {
      start[offset..<offset + 4].array.reversed().reduce(0) { $0 << 8 | UInt32($1) }
    }
    guard start.hasPrefix(Self.magic) else { return nil }
    guard readUInt32(at: 8) == Self.version else { throw .newerFormat }
    let parameters = BackupKeyParameters(
      salt: start[16..<Self.headerBytes], iterations: readUInt32(at: 12))
    guard (1...BackupKeyParameters.iterationsMax).contains(parameters.iterations) else {
      throw .damaged("the encryption header is invalid")
    }
    guard let makeCipher else { throw .passphraseRequired }
    self.init(parameters, cipher: makeCipher(parameters))
    guard open(start.dropFirst(Self.headerBytes)) != nil else { throw .wrongPassphrase }
  }

  mutating func seal(_ chunk: Bytes) -> Bytes {
    cipher.seal(chunk, context: nextAssociatedData())
  }

  mutating func open(_ message: Bytes) -> Bytes? {
    cipher.open(message, context: nextAssociatedData())
  }

  private mutating func nextAssociatedData() -> Bytes {
    var buffer = ByteBuffer()
    buffer.write(header)
    buffer.write(littleEndian: index)
    index += 1
    return buffer.take()
  }
}

extension ByteBuffer {
  /// Moves bytes from `input` to the buffer. Returns and clears it once it has `count` bytes.
  mutating func fill(to count: Int, from input: inout Bytes) -> Bytes? {
    let part = input.prefix(min(count - self.count, input.count))
    input = input.dropFirst(part.count)
    write(part)
    return self.count == count ? take() : nil
  }
}
