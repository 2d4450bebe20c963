import Base
import Cryptography
import JSON
package import Linux
import StoreServerCore

/// Reads the file of `--encryption-key-file`, which has one key per line. The first key encrypts,
/// and all keys decrypt.
///
/// A key is 32 bytes in base64 or hexadecimal. If the first key is `none`, new data is stored
/// unencrypted. Empty lines and comments after `#` are ignored.
package enum KeyFile {
  /// An error in a key file. Messages never quote a line, because it may contain most of a key.
  package enum Failure: Error, Equatable, Sendable {
    case unreadable(Errno)
    case empty
    case notAKey(line: Int)
  }

  /// Reads the keys. An empty path means no encryption.
  static func read(_ path: String) throws(StartError) -> EncryptionAtRest {
    guard !path.isEmpty else { return EncryptionAtRest() }
    let content: Bytes
    do { content = try Files.read(path) } catch { throw .keyFile(path, .unreadable(error)) }
    do { return try parseEncryptionKeys(in: content) } catch { throw .keyFile(path, error) }
  }

  static func parseEncryptionKeys(in content: Bytes) throws(Failure) -> EncryptionAtRest {
    var keys: [SymmetricKey?] = []
    let lines = decodeText(of: content).split(
      omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    for (index, line) in lines.enumerated() {
      let word = String(line.prefix { $0 != "#" }.filter { !$0.isWhitespace })
      if word.isEmpty { continue }
      let key = [Hex.decode(word), Base64.decode(word)].compactMap { $0.flatMap(SymmetricKey.init) }
      guard !key.isEmpty || word == "none" else { throw .notAKey(line: index + 1) }
      keys.append(key.first)
    }
    guard let current = keys.first else { throw .empty }
    return EncryptionAtRest(current: current, previous: keys.dropFirst().compactMap { $0 })
  }

  /// Decodes the file. Windows editors may write a byte order mark or UTF-16.
  private static func decodeText(of content: Bytes) -> String {
    (try? String(YAMLEncoding.convertToUTF8(content).text.drop { $0 == "\u{FEFF}" }))
      ?? content.text
  }
}

extension KeyFile.Failure: CustomStringConvertible {
  package var description: String {
    let advice =
      "Each key is one line of 32 base64-encoded bytes. Generate one with: openssl rand "
      + "-base64 32"
    return switch self {
    case .unreadable(let error): "\(error)"
    case .empty: "the file contains no key. \(advice)"
    case .notAKey(let line): "line \(line) is not a valid key. \(advice)"
    }
  }
}
