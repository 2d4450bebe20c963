public import Base
internal import COpenSSL
internal import JSON

/// A web key is another party's public key for signed tokens, read from a JWK (RFC 7517).
public struct WebKey: Sendable {
  /// These algorithms of RFC 7518 section 3.1 can be checked. None of them has a shared secret.
  public static let algorithms = ["RS", "PS", "ES"].flatMap {
    ["\($0)256", "\($0)384", "\($0)512"]
  }

  private let key: PublicKey
  /// The key is for these algorithms only, whatever a token's header says.
  private let algorithms: [String]
  /// Each half of a signature on a curve has this many bytes. It is 0 for RSA.
  private let halfCount: Int

  /// RFC 7518 section 3.3 demands 2,048 bits. Far longer keys would cost seconds.
  private static let modulusBytes = 256...1024
  /// The identifiers are those of RFC 5480 section 2.1.1 and RFC 8017 appendix C.
  private static let curves: [String: (algorithm: String, count: Int, identifier: [UInt8])] = [
    "P-256": ("ES256", 32, [0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x03, 0x01, 0x07]),
    "P-384": ("ES384", 48, [0x2B, 0x81, 0x04, 0x00, 0x22]),
    "P-521": ("ES512", 66, [0x2B, 0x81, 0x04, 0x00, 0x23]),
  ]
  private static let curveIdentifier: [UInt8] = [0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x02, 0x01]
  private static let rsaIdentifier: [UInt8] = [
    0x2A, 0x86, 0x48, 0x86, 0xF7, 0x0D, 0x01, 0x01, 0x01,
  ]

  /// Returns the claims of a token that one of these JWKs has signed, and nil for any other token.
  /// The claims are not judged, and a JWK that cannot be used is passed over.
  public static func claims(of token: String, signedByOneOf keys: [Bytes]) -> Bytes? {
    let parts = token.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
    guard parts.count == 3, let header = Base64.decodeURL(parts[0]).flatMap(json),
      header["crit"] == nil, header["b64"] == nil, let algorithm = header["alg"]?.string,
      let signature = Base64.decodeURL(parts[2])
    else { return nil }
    let signed = Bytes("\(parts[0]).\(parts[1])")
    let isGood = keys.contains { WebKey($0)?.hasMade(signature, of: signed, by: algorithm) == true }
    return isGood ? Base64.decodeURL(parts[1]) : nil
  }

  private static func json(_ text: Bytes) -> JSONValue? {
    try? JSONValue(parsing: text)
  }

  private init?(_ text: Bytes) {
    guard let jwk = Self.json(text), jwk["use"]?.string ?? "sig" == "sig" else { return nil }
    func bytes(_ name: String) -> [UInt8] {
      jwk[name]?.string.flatMap(Base64.decodeURL)?.array ?? []
    }
    let (kind, bits, usable): ([UInt8], [UInt8], [String])
    if jwk["kty"] == "RSA" {
      let modulus = Array(bytes("n").drop { $0 == 0 })
      guard Self.modulusBytes.contains(modulus.count), (1...8).contains(bytes("e").count) else {
        return nil
      }
      kind = DER.identifier(Self.rsaIdentifier) + DER.null
      bits = DER.sequence(DER.integer(modulus) + DER.integer(bytes("e")))
      (usable, halfCount) = (Self.algorithms.filter { !$0.hasPrefix("ES") }, 0)
    } else {
      guard jwk["kty"] == "EC", let curve = Self.curves[jwk["crv"]?.string ?? ""],
        bytes("x").count == curve.count, bytes("y").count == curve.count
      else { return nil }
      kind = DER.identifier(Self.curveIdentifier) + DER.identifier(curve.identifier)
      bits = [4] + bytes("x") + bytes("y")
      (usable, halfCount) = ([curve.algorithm], curve.count)
    }
    algorithms = usable.filter { $0 == jwk["alg"]?.string ?? $0 }
    do throws(CryptoError) {
      key = try PublicKey(der: Bytes(DER.sequence(DER.sequence(kind) + DER.bits(bits))))
    } catch {
      return nil
    }
  }

  private func hasMade(_ signature: Bytes, of signed: Bytes, by algorithm: String) -> Bool {
    guard algorithms.contains(algorithm) else { return false }
    var encoded = signature.array
    if halfCount > 0 {
      guard encoded.count == 2 * halfCount else { return false }
      encoded = DER.sequence(
        DER.integer(Array(encoded[..<halfCount])) + DER.integer(Array(encoded[halfCount...])))
    }
    // Safety: the context is freed here, with the key's context that it owns. OpenSSL reads the
    // name and both arrays during the calls.
    guard let context = unsafe EVP_MD_CTX_new() else { return false }
    defer {
      unsafe EVP_MD_CTX_free(context)
      // A bad signature leaves its reason in the thread's queue.
      ERR_clear_error()
    }
    var keyContext: OpaquePointer?
    let digest = unsafe EVP_get_digestbyname("SHA" + algorithm.dropFirst(2))
    guard unsafe EVP_DigestVerifyInit(context, &keyContext, digest, nil, key.pointer) == 1 else {
      return false
    }
    if algorithm.hasPrefix("PS") {
      guard unsafe EVP_PKEY_CTX_set_rsa_padding(keyContext, RSA_PKCS1_PSS_PADDING) > 0,
        unsafe EVP_PKEY_CTX_set_rsa_pss_saltlen(keyContext, RSA_PSS_SALTLEN_AUTO) > 0
      else { return false }
    }
    return unsafe EVP_DigestVerify(context, encoded, encoded.count, signed.array, signed.count) == 1
  }
}

/// Writes the few types of DER (X.690) that public keys and signatures are made of.
private enum DER {
  static let null: [UInt8] = [0x05, 0]

  static func sequence(_ content: [UInt8]) -> [UInt8] { element(0x30, content) }
  static func identifier(_ content: [UInt8]) -> [UInt8] { element(0x06, content) }
  static func bits(_ content: [UInt8]) -> [UInt8] { element(0x03, [0] + content) }

  /// The number is not negative, and has its high byte first.
  static func integer(_ number: [UInt8]) -> [UInt8] {
    let digits = number.drop { $0 == 0 }
    return element(0x02, (digits.first ?? 0x80 >= 0x80 ? [0] : []) + digits)
  }

  /// The content is shorter than 64 KiB.
  private static func element(_ tag: UInt8, _ content: [UInt8]) -> [UInt8] {
    let (high, low) = (UInt8(content.count >> 8), UInt8(content.count & 0xFF))
    let length: [UInt8] = high > 0 ? [0x82, high, low] : low >= 0x80 ? [0x81, low] : [low]
    return [tag] + length + content
  }
}
