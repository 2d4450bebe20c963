import Base
import Cryptography
import Testing

@Suite struct `bcrypt` {
  /// Written by `htpasswd -nbBC 4`.
  @Test(arguments: [
    ("", "$2y$04$TM9qvDV4J/QCKHih4/eCQemzRrXN4KaZUKZIpggIQroY6T/uA4LEO"),
    ("U*U", "$2y$04$76zjyQH1HT9QMOpKaYxTWuHT5ncWQ.szLNd/0vi2prWwQdjmLNTSa"),
    ("pässwörd", "$2y$04$p03yLu8lH5jJVm6ESR//t.bsuP/hQqNRePr.Y0k856lzVmJVc41TK"),
    (
      String(repeating: "x", count: 72),
      "$2y$04$WU0kxiDzeZeaMaKZS9IMaeF8d5v/UokvRQPqP9Ssq.fQuFrriD6Be"
    ),
  ])
  func `bcrypt hashes from another implementation are verified`(password: String, hash: String) {
    #expect(Bcrypt.matches(Bytes(password), hash: Bytes(hash)))
    #expect(!Bcrypt.matches(Bytes("y" + password), hash: Bytes(hash)))
  }

  @Test func `two hashes of the same password differ`() {
    let hashes = (0..<2).map { _ in Bcrypt.hash("secret", cost: 4) }
    #expect(hashes[0] != hashes[1])
    #expect(hashes.allSatisfy { $0.hasPrefix("$2a$04$") && Bcrypt.matches("secret", hash: $0) })
  }

  @Test(arguments: ["", "$2a$", "$2a$03$", "$2a$32$", "$2a$-1$", "$2x$04$", "$2a$04$!"])
  func `a malformed hash matches no password`(start: String) {
    let padded = start + String(repeating: "a", count: 60 - start.count)
    #expect(!Bcrypt.matches("", hash: Bytes(start)) && !Bcrypt.matches("", hash: Bytes(padded)))
  }
}
