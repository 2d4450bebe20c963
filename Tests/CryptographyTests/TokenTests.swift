import Base
import Cryptography
import JSON
import Linux
import Testing

@Suite struct `Tokens signed with P-256` {
  // RFC 7515 appendix A.3: the key as PEM, and the token.
  private static let rfcKey: Bytes = """
    -----BEGIN PUBLIC KEY-----
    MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEf83OJ3D2xF1Bg8vub9tLe1gHMzV7
    6e8Tus9uPHvRVEXH8UTNG72bfocs3+257rn0s2ldbqkLJK2KRiMohYjlrQ==
    -----END PUBLIC KEY-----
    """
  private static let rfcToken =
    "eyJhbGciOiJFUzI1NiJ9"
    + ".eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFt"
    + "cGxlLmNvbS9pc19yb290Ijp0cnVlfQ"
    + ".DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSA"
    + "pmWQxfKTUJqPP3-Kg6NU1Q"

  // Created by PyJWT 2 with a key from the Python package cryptography. `kid` is derived as in
  // Kubernetes.
  private static let foreignKey: Bytes = """
    -----BEGIN EC PRIVATE KEY-----
    MHcCAQEEIBKqVQuiku07Rl4g4gtJIkJaSVAWohwzlE6OcYBqJu9AoAoGCCqGSM49
    AwEHoUQDQgAEMzQbH5GZ6oeBQ4Gb83mj8nuE5AhXy+x8+vyOIsDsDCiyMXlU3Dp/
    c7GYJscE8+hljif8llahva8LA9/xcQyohA==
    -----END EC PRIVATE KEY-----
    """
  private static let foreignKeyID = "ZshI8bARF9PHiRV-6R3H2MIJWEjn2-jYAjRKsjjqkqM"
  private static let foreignToken =
    "eyJhbGciOiJFUzI1NiIsImtpZCI6IlpzaEk4YkFSRjlQSGlSVi02UjNIMk1JSldF"
    + "am4yLWpZQWpSS3NqanFrcU0iLCJ0eXAiOiJKV1QifQ"
    + ".eyJzdWIiOiJzeXN0ZW06c2VydmljZWFjY291bnQ6ZGVmYXVsdDpkZWZhdWx0Iiwi"
    + "YXVkIjpbImEiXX0"
    + ".-_rkLK9EHjZMMDa5P2-Ckz8fPTjOf8jKHjAtdlV1SepkIiJSv1OE7EXY0tYGU2rT"
    + "rb9nBZamcjk9qj6FRLOkxg"
  // HS256, by PyJWT.
  private static let symmetricToken =
    "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJzdWIiOiJ4In0"
    + ".p9thiaOuleyR6jmQVJZa8KDs4lgnHGP-rN07m631q2c"
  private static let curveP384: Bytes = """
    -----BEGIN PUBLIC KEY-----
    MHYwEAYHKoZIzj0CAQYFK4EEACIDYgAEJTROKW9r3oJzegEcy3wDcX9TrW4PBM0K
    yNLIzagQP+H9yNMz40zQVay8dy5TO0el1nYmPAXrl10nVIP4h4TR3LZojsHmNZeh
    GaO5fxxquJc8VWPtYwjD3siOs+COWxM4
    -----END PUBLIC KEY-----
    """

  @Test func `the RFC 7515 example token is verified with the example key`() throws {
    let verifier = try TokenVerifier([PublicKey(pem: Self.rfcKey)])
    let claims = try JSONValue(parsing: verifier.verifiedClaims(of: Self.rfcToken))
    #expect(claims["iss"]?.string == "joe")
    #expect(claims["exp"]?.int64 == 1_300_819_380)
  }

  /// x and y of the key in RFC 7515 appendix A.3.1.
  @Test func `the key set encodes the RFC 7515 example key as in the RFC`() throws {
    let verifier = try TokenVerifier([PublicKey(pem: Self.rfcKey)])
    let key = try JSONValue(parsing: verifier.jwkSet())["keys"]?[0]
    #expect(key?["x"] == "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU")
    #expect(key?["y"] == "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0")
    #expect(key?["kty"] == "EC" && key?["crv"] == "P-256" && key?["alg"] == "ES256")
    #expect(try key?["kid"]?.string == PublicKey(pem: Self.rfcKey).tokenKeyID())
  }

  @Test func `a token is verified by its key ID, or against all keys if it has none`() throws {
    let key = try PublicKey(pem: Self.foreignKey)
    #expect(try key.tokenKeyID() == Self.foreignKeyID)
    let other = try PublicKey(pem: Self.rfcKey)
    let claims = try TokenVerifier([other, key]).verifiedClaims(of: Self.foreignToken)
    #expect(
      try JSONValue(parsing: claims)["sub"]?.string == "system:serviceaccount:default:default")
    // The RFC's token has no key ID, so each key is tried.
    #expect(throws: Never.self) {
      try TokenVerifier([key, other]).verifiedClaims(of: Self.rfcToken)
    }
    #expect(throws: TokenError.unknownKey(Self.foreignKeyID)) {
      try TokenVerifier([other]).verifiedClaims(of: Self.foreignToken)
    }
    #expect(throws: TokenError.badSignature) {
      try TokenVerifier([key]).verifiedClaims(of: Self.rfcToken)
    }
  }

  @Test func `openssl verifies the signature of a token`() throws {
    let tool = try OpenSSLTool()
    let key = try PrivateKey.generate()
    let token = try TokenSigner(key).signToken(claims: #"{"sub":"alice"}"#)
    let parts = token.split(separator: ".").map(String.init)
    let signature = try #require(Base64.decodeURL(parts[2]))
    #expect(signature.count == 64)
    _ = try tool.write("key.pem", PublicKey(of: key).pem())
    _ = try tool.write("signed", Bytes("\(parts[0]).\(parts[1])"))
    _ = try tool.write("signature", Self.der(signature))
    let run = try tool.run(
      ["dgst", "-sha256", "-verify", "key.pem", "-signature", "signature", "signed"])
    #expect(run.output == "Verified OK\n")
    let head = try JSONValue(parsing: #require(Base64.decodeURL(parts[0])))
    #expect(head == ["alg": "ES256", "kid": .string(try PublicKey(of: key).tokenKeyID())])
  }

  /// Encodes an ECDSA-Sig-Value (RFC 3279 section 2.2.3).
  private static func der(_ signature: Bytes) -> Bytes {
    func integer(_ bytes: [UInt8]) -> [UInt8] {
      var digits = Array(bytes.drop { $0 == 0 })
      if digits.first.map({ $0 >= 0x80 }) ?? true { digits.insert(0, at: 0) }
      return [2, UInt8(digits.count)] + digits
    }
    let content = integer(signature.prefix(32).array) + integer(signature.dropFirst(32).array)
    return Bytes([0x30, UInt8(content.count)] + content)
  }

  @Test func `tokens signed with an old key are accepted along with the current key`() throws {
    let old = try PrivateKey.generate()
    let new = try PrivateKey.generate()
    let verifier = try TokenVerifier([PublicKey(of: new), PublicKey(of: old)])
    for key in [old, new] {
      let token = try TokenSigner(key).signToken(claims: "{}")
      #expect(try verifier.verifiedClaims(of: token) == "{}")
    }
    let token = try TokenSigner(old).signToken(claims: "{}")
    #expect(throws: TokenError.self) {
      try TokenVerifier([PublicKey(of: new)]).verifiedClaims(of: token)
    }
  }

  @Test func `a token with another algorithm or without a signature is rejected`() throws {
    let verifier = try TokenVerifier([PublicKey(pem: Self.rfcKey)])
    #expect(throws: TokenError.unsupportedAlgorithm("HS256")) {
      try verifier.verifiedClaims(of: Self.symmetricToken)
    }
    // {"alg":"none"}
    #expect(throws: TokenError.unsupportedAlgorithm("none")) {
      try verifier.verifiedClaims(of: "eyJhbGciOiJub25lIn0.e30.")
    }
    for token in ["", ".", "..", "a.b.c", "e30.e30", "e30.e30.e30.e30", "W10.e30.e30"] {
      #expect(throws: TokenError.malformed) { try verifier.verifiedClaims(of: token) }
    }
    // {"alg":"ES256","crit":["x"]}
    #expect(throws: TokenError.malformed) {
      try verifier.verifiedClaims(of: "eyJhbGciOiJFUzI1NiIsImNyaXQiOlsieCJdfQ.e30.e30")
    }
    #expect(throws: TokenError.malformed) {
      try verifier.verifiedClaims(of: String(repeating: "a", count: 1 << 20))
    }
  }

  @Test func `changing any byte of a token makes it invalid`() throws {
    let verifier = try TokenVerifier([PublicKey(pem: Self.foreignKey)])
    let bytes = Array(Self.foreignToken.utf8)
    var random = PRNG(seed: 7)
    for index in bytes.indices {
      var changed = bytes
      repeat { changed[index] = UInt8(33 + random.randomBelow(94)) } while changed == bytes
      let token = String(decoding: changed, as: UTF8.self)
      #expect(throws: TokenError.self) { try verifier.verifiedClaims(of: token) }
    }
  }

  @Test func `keys on other curves and invalid PEM are rejected`() throws {
    #expect(throws: CryptoError.self) { try TokenVerifier([PublicKey(pem: Self.curveP384)]) }
    #expect(throws: CryptoError.self) { try PublicKey(pem: "no key") }
    #expect(throws: CryptoError.self) { try PublicKey(pem: "") }
  }
}
