import Base
import ClusterCore
import CommandKit
import Cryptography
import JSON
import Linux

/// The secret that encrypts a backup archive.
struct BackupPassphrase: Sendable {
  let contents: Bytes
  private var isRandomKey = false

  private static let bytesMax = 4096

  init(contents: Bytes) {
    self.contents = contents
  }

  init(secret: Bytes) {
    contents = Bytes(joining: [secret, "\r\n"])
  }

  init(randomKey: Bytes) {
    self.init(secret: randomKey)
    isRandomKey = true
  }

  /// Reads a passphrase or a random key.
  init(file path: String) throws {
    var bytes: [UInt8] = []
    try CommandError.withContext("cannot read the passphrase file \(path)") {
      let file = try Files.open(path, .read)
      while bytes.count <= Self.bytesMax, case let piece = try file.read(Self.bytesMax),
        !piece.isEmpty
      {
        bytes += piece.array
      }
    }
    contents = Bytes(bytes)
    guard !secret.isEmpty, bytes.count <= Self.bytesMax else {
      throw CommandError(
        "the passphrase file \(path) must contain between 1 and \(Self.bytesMax) bytes",
        advice: "use the file that encrypted the backup; for new backups, create one with "
          + "'openssl rand -base64 32'")
    }
  }

  /// Returns the cipher for a new archive. A random key cannot be guessed, so deriving from it need
  /// not be slow.
  func makeCipher() -> PassphraseCipher {
    let salt = SecureRandom.bytes(BackupKeyParameters.saltBytes)
    return PassphraseCipher(
      self, isRandomKey ? .init(salt: salt, iterations: 1) : .init(salt: salt))
  }

  /// The contents without a final line ending.
  var secret: Bytes {
    var secret = contents.array
    for ending in "\n\r".utf8 where secret.last == ending { secret.removeLast() }
    return Bytes(secret)
  }

  /// The contents as UTF-8, without a byte order mark, carriage returns and trailing white space.
  private var text: String {
    let decoded = ((try? YAMLEncoding.convertToUTF8(contents)) ?? contents).text
    var bytes = (decoded.removingPrefix("\u{FEFF}") ?? decoded).utf8.filter { $0 != 0x0D }
    while bytes.last.map(" \t\n".utf8.contains) == true { bytes.removeLast() }
    return Bytes(bytes).text
  }

  /// The entries of the file, if it is a key file.
  fileprivate var storeKeys: [String] {
    text.split(byte: "\n").map { String($0.prefix { $0 != "#" }.filter { !$0.isWhitespace }) }
      .filter { $0 == "none" || Hex.decode($0)?.count == 32 || Base64.decode($0)?.count == 32 }
  }

  /// The secrets to try for decryption. An editor may have saved the file again since the backup.
  fileprivate var candidates: [Bytes] {
    let variants = [text, text + "\n", "\u{FEFF}" + text] + storeKeys
    var seen: Set<Bytes> = [Bytes()]
    return ([secret] + variants.map { Bytes($0) }).filter { seen.insert($0).inserted }
  }

}

/// A cipher that uses the first variant of a passphrase that decrypts a message.
final class PassphraseCipher: BackupCipher {
  let parameters: BackupKeyParameters
  private let passphrase: BackupPassphrase
  private var key: SymmetricKey?

  init(_ passphrase: BackupPassphrase, _ parameters: BackupKeyParameters) {
    (self.passphrase, self.parameters) = (passphrase, parameters)
  }

  func seal(_ plain: Bytes, context: Bytes) -> Bytes {
    let key = key ?? deriveKey(passphrase.secret)
    self.key = key
    return key.seal(plain, context: context)
  }

  func open(_ sealed: Bytes, context: Bytes) -> Bytes? {
    key =
      key
      ?? passphrase.candidates.lazy.map(deriveKey).first {
        $0.open(sealed, context: context) != nil
      }
    return key?.open(sealed, context: context)
  }

  private func deriveKey(_ secret: Bytes) -> SymmetricKey {
    SymmetricKey(passphrase: secret, salt: parameters.salt, iterations: parameters.iterations)
  }
}

extension ClusterDirectory {
  /// Returns the key with which this host encrypts the store, as it is written in the key file.
  func storeKey() throws -> Bytes? {
    let path = privateKeyFile("store-encryption")
    guard Files.exists(path) else { return nil }
    guard let first = BackupPassphrase(contents: try Files.read(path)).storeKeys.first else {
      throw CommandError("\(path) contains no valid key", advice: "see 'keelson help encryption'")
    }
    return first == "none" ? nil : Bytes(first)
  }
}

extension FlagValues {
  func backupPassphrase() throws -> BackupPassphrase? {
    isGiven("passphrase-file") ? try BackupPassphrase(file: text("passphrase-file")) : nil
  }

  func requestsPlaintextBackups() throws -> Bool {
    if boolean("plaintext"), nonEmptyText("passphrase-file") != nil {
      throw InvalidFlagError("--plaintext cannot be combined with --passphrase-file")
    }
    return boolean("plaintext")
  }
}
