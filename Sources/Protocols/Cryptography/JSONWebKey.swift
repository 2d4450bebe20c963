public import Base
internal import JSON

/// Another party's public key for verifying tokens, parsed from a JWK (RFC 7517).
public struct JSONWebKey: Sendable {
  /// The supported algorithms of RFC 7518 section 3.1. All are asymmetric.
  public static let algorithms = ["RS", "PS", "ES"].flatMap {
    ["\($0)256", "\($0)384", "\($0)512"]
  }

  private let key: PublicKey
  /// The algorithms allowed for this key, regardless of a token's header.
  private let algorithms: [String]

  /// The allowed sizes of an RSA modulus. RFC 7518 section 3.3 requires at least 2,048 bits, and
  /// much longer keys would take seconds to verify a signature.
  private static let modulusBytes = 256...1024
  /// The supported curves by name. The object identifiers are from RFC 5480 section 2.1.1 and RFC
  /// 8017 appendix C.
  private static let curves: [String: (algorithm: String, count: Int, identifier: [UInt8])] = [
    "P-256": ("ES256", 32, [0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x03, 0x01, 0x07]),
    "P-384": ("ES384", 48, [0x2B, 0x81, 0x04, 0x00, 0x22]),
    "P-521": ("ES512", 66, [0x2B, 0x81, 0x04, 0x00, 0x23]),
  ]
  private static let curveIdentifier: [UInt8] = [0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x02, 0x01]
  private static let rsaIdentifier: [UInt8] = [
    0x2A, 0x86, 0x48, 0x86, 0xF7, 0x0D, 0x01, 0x01, 0x01,
  ]

  /// Returns the claims of a token signed by one of these JWKs, or nil. The claims are not
  /// validated, and unusable JWKs are skipped.
  public static func verifiedClaims(of token: String, signedByOneOf keys: [Bytes]) -> Bytes? {
    guard let parts = UnverifiedToken(token) else { return nil }
    return keys.contains { JSONWebKey($0)?.hasSigned(parts) == true } ? parts.claims : nil
  }

  private init?(_ text: Bytes) {
    guard let jwk = try? JSONValue(parsing: text), jwk["use"]?.string ?? "sig" == "sig" else {
      return nil
    }
    func base64URLMember(_ name: String) -> [UInt8] {
      jwk[name]?.string.flatMap(Base64.decodeURL)?.array ?? []
    }
    let (kind, bits, usable): ([UInt8], [UInt8], [String])
    if jwk["kty"] == "RSA" {
      let modulus = Array(base64URLMember("n").drop { $0 == 0 })
      guard Self.modulusBytes.contains(modulus.count), (1...8).contains(base64URLMember("e").count)
      else { return nil }
      kind = DER.objectIdentifier(Self.rsaIdentifier) + DER.null
      bits = DER.sequence(DER.integer(modulus) + DER.integer(base64URLMember("e")))
      usable = Self.algorithms.filter { !$0.hasPrefix("ES") }
    } else {
      guard jwk["kty"] == "EC", let curve = Self.curves[jwk["crv"]?.string ?? ""],
        base64URLMember("x").count == curve.count, base64URLMember("y").count == curve.count
      else { return nil }
      kind = DER.objectIdentifier(Self.curveIdentifier) + DER.objectIdentifier(curve.identifier)
      bits = [4] + base64URLMember("x") + base64URLMember("y")
      usable = [curve.algorithm]
    }
    algorithms = usable.filter { $0 == jwk["alg"]?.string ?? $0 }
    let der = DER.sequence(DER.sequence(kind) + DER.bitString(bits))
    guard let key = try? PublicKey(der: Bytes(der)) else { return nil }
    self.key = key
  }

  private func hasSigned(_ token: UnverifiedToken) -> Bool {
    algorithms.contains(token.algorithm.name)
      && token.algorithm.isValid(token.signature, of: token.signed, by: key)
  }
}

/// Encodes the DER types (X.690) needed for public keys and signatures.
enum DER {
  static let null: [UInt8] = [0x05, 0]

  static func sequence(_ content: [UInt8]) -> [UInt8] { element(0x30, content) }
  static func objectIdentifier(_ content: [UInt8]) -> [UInt8] { element(0x06, content) }
  static func bitString(_ content: [UInt8]) -> [UInt8] { element(0x03, [0] + content) }

  /// Encodes a non-negative big-endian number.
  static func integer(_ number: [UInt8]) -> [UInt8] {
    let digits = number.drop { $0 == 0 }
    return element(0x02, (digits.first ?? 0x80 >= 0x80 ? [0] : []) + digits)
  }

  /// Encodes a tag, a length and the content, which must be shorter than 64 KiB.
  static func element(_ tag: UInt8, _ content: [UInt8]) -> [UInt8] {
    let (high, low) = (UInt8(content.count >> 8), UInt8(content.count & 0xFF))
    let length: [UInt8] = high > 0 ? [0x82, high, low] : low >= 0x80 ? [0x81, low] : [low]
    return [tag] + length + content
  }
}
