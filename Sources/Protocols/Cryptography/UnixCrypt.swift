public import Base
internal import COpenSSL

/// The password hashes of crypt(3) and htpasswd: bcrypt, MD5-crypt and SHA-crypt.
public enum UnixCrypt {
  /// The maximum password length, as in libxcrypt. The time that SHA-crypt takes grows with the
  /// password's length.
  private static let passwordBytesMax = 511
  private static let alphabet = Array(
    "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz".utf8)

  /// Returns whether `hash` is the hash of the password. The caller must limit the hash's cost.
  public static func matches(_ password: Bytes, hash: String) -> Bool {
    let parts = hash.split(byte: "$", omittingEmptySubsequences: false).map(String.init)
    guard (4...5).contains(parts.count), password.count <= passwordBytesMax else { return false }
    let salt = Bytes(parts[parts.count - 2])
    let checksum: [UInt8]
    switch parts[1] {
    case "1", "apr1":
      checksum = md5Crypt(password, salt: salt.prefix(8), prefix: Bytes("$\(parts[1])$"))
    case "5", "6":
      guard let rounds = parts.count == 4 ? 5000 : UInt32(parts[2].removingPrefix("rounds=") ?? "")
      else { return false }
      checksum = shaCrypt(
        parts[1] == "5" ? .sha256 : .sha512, password, salt.prefix(16), Int(rounds))
    default: return Bcrypt.matches(password, hash: Bytes(hash))
    }
    let expected = Array(parts[parts.count - 1].utf8)
    guard expected.count == checksum.count else { return false }
    // Safety: both arrays have the length that is compared.
    return unsafe CRYPTO_memcmp(checksum, expected, expected.count) == 0
  }

  private static func md5Crypt(_ password: Bytes, salt: Bytes, prefix: Bytes) -> [UInt8] {
    let filler = repeatedToLength(digest([password, salt, password], .md5), count: password.count)
    let bits = lengthBits(of: password).map { $0 ? Bytes([0]) : password.prefix(1) }
    let start = digest([password, prefix, salt, filler] + bits, .md5)
    return encode(
      applyHashRounds(start, .md5, password, salt, rounds: 1000),
      groups: [[0, 6, 12], [1, 7, 13], [2, 8, 14], [3, 9, 15], [4, 10, 5], [11]])
  }

  /// Computes a SHA-crypt hash (Drepper, "Unix crypt using SHA-256 and SHA-512", 2007).
  private static func shaCrypt(
    _ algorithm: DigestAlgorithm, _ password: Bytes, _ salt: Bytes, _ rounds: Int
  ) -> [UInt8] {
    func digestOfRepeated(_ text: Bytes, times: Int) -> Bytes {
      repeatedToLength(digest(Array(repeating: text, count: times), algorithm), count: text.count)
    }
    let alternate = digest([password, salt, password], algorithm)
    let bits = lengthBits(of: password).map { $0 ? alternate : password }
    let start = digest(
      [password, salt, repeatedToLength(alternate, count: password.count)] + bits, algorithm)
    let result = applyHashRounds(
      start, algorithm, digestOfRepeated(password, times: password.count),
      digestOfRepeated(salt, times: 16 + Int(start[0])), rounds: rounds)
    // Each group has one byte of each third of the digest, and their order rotates.
    let third = result.count / 3
    let groups = (0..<third).map { group -> [Int] in
      let rotation = algorithm == .sha256 ? 2 * group : group
      return (0..<3).map { group + third * (($0 + rotation) % 3) }
    }
    return encode(result, groups: groups + [(3 * third..<result.count).reversed()])
  }

  private static func applyHashRounds(
    _ start: Bytes, _ algorithm: DigestAlgorithm, _ password: Bytes, _ salt: Bytes, rounds: Int
  ) -> Bytes {
    (0..<rounds).reduce(start) { previous, round in
      let (first, last) = round % 2 == 1 ? (password, previous) : (previous, password)
      let middle = (round % 3 > 0 ? salt : Bytes(), round % 7 > 0 ? password : Bytes())
      return digest([first, middle.0, middle.1, last], algorithm)
    }
  }

  private static func digest(_ parts: [Bytes], _ algorithm: DigestAlgorithm) -> Bytes {
    Digest.hash(Bytes(joining: parts), algorithm)
  }

  private static func repeatedToLength(_ bytes: Bytes, count: Int) -> Bytes {
    Bytes((0..<count).map { bytes[$0 % bytes.count] })
  }

  /// Returns the bits of the password's length, lowest first.
  private static func lengthBits(of password: Bytes) -> [Bool] {
    (0..<Int.bitWidth - password.count.leadingZeroBitCount).map { password.count >> $0 & 1 == 1 }
  }

  /// Encodes each group of bytes as a big-endian number, lowest six bits first.
  private static func encode(_ digest: Bytes, groups: [[Int]]) -> [UInt8] {
    groups.flatMap { group -> [UInt8] in
      let number: Int = group.reduce(0) { $0 << 8 | Int(digest[$1]) }
      return (0...group.count).map { alphabet[number >> (6 * $0) & 63] }
    }
  }
}
