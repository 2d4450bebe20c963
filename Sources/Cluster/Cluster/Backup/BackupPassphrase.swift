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

  func key(_ parameters: BackupKeyParameters) -> SymmetricKey {
    SymmetricKey(passphrase: secret, salt: parameters.salt, iterations: parameters.iterations)
  }
}

extension FlagValues {
  /// Reads the file that `--passphrase-file` names. Returns nil if the flag is not given.
  func backupPassphrase() throws -> BackupPassphrase? {
    isGiven("passphrase-file") ? try BackupPassphrase(file: text("passphrase-file")) : nil
  }
}
