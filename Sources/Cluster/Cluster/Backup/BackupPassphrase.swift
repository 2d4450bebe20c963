import Base
import ClusterCore
import CommandKit
import Crypto
import Linux

/// The secret that encrypts a backup archive.
struct BackupPassphrase: Sendable {
  let secret: Bytes

  private static let bytesMax = 4096

  init(secret: Bytes) {
    self.secret = secret
  }

  /// Reads a passphrase or a random key. A final line ending is not part of the secret.
  init(file path: String) throws {
    var secret: [UInt8] = []
    do throws(Errno) {
      let file = try Files.open(path, .read)
      while secret.count <= Self.bytesMax, case let piece = try file.read(Self.bytesMax),
        !piece.isEmpty
      {
        secret += piece.array
      }
    } catch {
      throw CommandError("cannot read the passphrase file \(path): \(error)")
    }
    let isTooLong = secret.count > Self.bytesMax
    for ending in "\n\r".utf8 where secret.last == ending { secret.removeLast() }
    guard !secret.isEmpty, !isTooLong else {
      throw CommandError(
        "the passphrase file \(path) must contain between 1 and \(Self.bytesMax) bytes",
        advice: "create one with 'openssl rand -base64 32'")
    }
    self.secret = Bytes(secret)
  }

  /// Derives the key with PBKDF2-HMAC-SHA256 (RFC 8018, section 5.2). The key is one block long.
  func key(_ parameters: BackupKeyParameters) -> SymmetricKey {
    let short = (secret.count > 64 ? Digest.hash(secret, .sha256) : secret).array
    let padded = short + [UInt8](repeating: 0, count: 64 - short.count)
    let (inner, outer) = (Bytes(padded.map { $0 ^ 0x36 }), Bytes(padded.map { $0 ^ 0x5C }))
    func hash(_ pad: Bytes, _ message: Bytes) -> Bytes {
      let digest = Digest(.sha256)
      digest.update(pad)
      digest.update(message)
      return digest.finish()
    }
    var block = Bytes(parameters.salt.array + [0, 0, 0, 1])
    var key = [UInt8](repeating: 0, count: SymmetricKey.byteCount)
    for _ in 0..<parameters.iterations {
      block = hash(outer, hash(inner, block))
      // This target is not optimized, and a loop over a range would take most of the time.
      var offset = 0
      while offset < 32 {
        key[offset] ^= block[offset]
        offset += 1
      }
    }
    guard let key = SymmetricKey(Bytes(key)) else { preconditionFailure("SHA-256 has 32 bytes") }
    return key
  }
}

extension FlagValues {
  /// Reads the file that `--passphrase-file` names. Returns nil if the flag is not given.
  func backupPassphrase() throws -> BackupPassphrase? {
    isGiven("passphrase-file") ? try BackupPassphrase(file: text("passphrase-file")) : nil
  }
}
