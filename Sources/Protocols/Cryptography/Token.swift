public import Base
internal import COpenSSL
internal import JSON

/// The reason why a token was rejected.
public enum TokenError: Error, Hashable, Sendable {
  /// The token is not three base64url parts, its header is not a JSON object, or it has unsupported
  /// critical parameters (RFC 7515 section 4.1.11).
  case malformed
  /// The algorithm is not ES256. The value is the header's algorithm, or empty if it has none.
  case unsupportedAlgorithm(String)
  /// The header names a key that is not trusted.
  case unknownKey(String)
  case badSignature
}

/// Signs JSON Web Tokens with ES256: ECDSA on P-256 with SHA-256 (RFC 7515, RFC 7518 section 3.4).
public struct TokenSigner: Sendable {
  /// The key ID in token headers; see `PublicKey.tokenKeyID`.
  public let keyID: String
  private let key: PrivateKey
  /// The encoded header of every token, including the trailing dot.
  private let encodedHeader: String

  /// Throws for a key that is not on P-256.
  public init(_ key: PrivateKey) throws(CryptoError) {
    let publicKey = try PublicKey(of: key)
    guard publicKey.isP256 else { throw .invalidProfile(reason: "only P-256 keys can sign tokens") }
    keyID = try publicKey.tokenKeyID()
    self.key = key
    let header: JSONValue = ["alg": "ES256", "kid": .string(keyID)]
    encodedHeader = Base64.encodeURL(Bytes(header.text())) + "."
  }

  /// Returns a signed token. The claims are the text of a JSON object (RFC 7519 section 4).
  public func signToken(claims: Bytes) throws(CryptoError) -> String {
    let signed = encodedHeader + Base64.encodeURL(claims)
    return try signed + "." + Base64.encodeURL(ES256.signature(of: Bytes(signed), by: key))
  }
}

/// Verifies token signatures against the current and previous keys, so that keys can be rotated
/// while tokens are in use.
public struct TokenVerifier: Sendable {
  private let keys: [(id: String, key: PublicKey)]
  /// Longer tokens are rejected without being parsed. Keelson's tokens are much shorter.
  private static let bytesMax = 16 << 10

  /// Throws for a key that is not on P-256.
  public init(_ keys: [PublicKey]) throws(CryptoError) {
    var known: [(id: String, key: PublicKey)] = []
    for key in keys {
      guard key.isP256 else { throw .invalidProfile(reason: "only P-256 keys can sign tokens") }
      known.append((try key.tokenKeyID(), key))
    }
    self.keys = known
  }

  /// Verifies the signature and returns the claims. Times and audiences are not validated.
  public func verifiedClaims(of token: String) throws(TokenError) -> Bytes {
    guard token.utf8.count <= Self.bytesMax else { throw .malformed }
    let parts = token.split(byte: ".", omittingEmptySubsequences: false)
    guard parts.count == 3, let head = Base64.decodeURL(String(parts[0])),
      let claims = Base64.decodeURL(String(parts[1])),
      let signature = Base64.decodeURL(String(parts[2])),
      let header = try? JSONValue(parsing: head).object, header["crit"] == nil, header["b64"] == nil
    else { throw .malformed }
    let algorithm = header["alg"]?.string ?? ""
    guard algorithm == "ES256" else { throw .unsupportedAlgorithm(algorithm) }
    let id = header["kid"]?.string ?? ""
    let candidates = keys.filter { id.isEmpty || $0.id == id }
    guard !candidates.isEmpty else { throw .unknownKey(id) }
    let signed = Bytes("\(parts[0]).\(parts[1])")
    guard candidates.contains(where: { ES256.isValid(signature, of: signed, by: $0.key) }) else {
      throw .badSignature
    }
    return claims
  }

  /// Returns the keys as a JWK Set for external verifiers (RFC 7517 section 5).
  public func jwkSet() throws(CryptoError) -> Bytes {
    var set: [JSONValue] = []
    for (id, key) in keys {
      let point = try ES256.publicPointCoordinates(of: key)
      set.append([
        "use": "sig", "kty": "EC", "kid": .string(id), "crv": "P-256", "alg": "ES256",
        "x": .string(Base64.encodeURL(point.prefix(ES256.count / 2))),
        "y": .string(Base64.encodeURL(point.dropFirst(ES256.count / 2))),
      ])
    }
    return Bytes((["keys": .array(set)] as JSONValue).text())
  }
}

extension PublicKey {
  /// Returns the key ID as Kubernetes computes it: the SHA-256 of SubjectPublicKeyInfo, in
  /// base64url.
  public func tokenKeyID() throws(CryptoError) -> String {
    Base64.encodeURL(Digest.hash(try der(), .sha256))
  }
}

/// Signatures in the JWS format: r and s, 32 big-endian bytes each (RFC 7518 section 3.4).
private enum ES256 {
  static let count = 64

  /// Returns the x and y coordinates of the public point (RFC 7518 section 6.2.1).
  static func publicPointCoordinates(of key: PublicKey) throws(CryptoError) -> Bytes {
    var output = [UInt8](repeating: 0, count: count)
    // Safety: OpenSSL writes 64 bytes during the call.
    guard unsafe copenssl_p256_point(key.pointer, &output) == 1 else {
      throw .popFromOpenSSLErrorQueue()
    }
    return Bytes(output)
  }

  static func signature(of bytes: Bytes, by key: PrivateKey) throws(CryptoError) -> Bytes {
    var output = [UInt8](repeating: 0, count: count)
    // Safety: OpenSSL reads the borrowed bytes and writes 64 bytes during the call.
    let signed = unsafe bytes.withUnsafeBytes { input in
      unsafe copenssl_sign_es256(key.pointer, input.baseAddress, input.count, &output)
    }
    guard signed == 1 else { throw .popFromOpenSSLErrorQueue() }
    return Bytes(output)
  }

  static func isValid(_ signature: Bytes, of bytes: Bytes, by key: PublicKey) -> Bool {
    guard signature.count == count else { return false }
    // Safety: OpenSSL reads the borrowed input and the 64 signature bytes during the call.
    let isValid = unsafe bytes.withUnsafeBytes { input in
      unsafe copenssl_check_es256(key.pointer, input.baseAddress, input.count, signature.array) == 1
    }
    // An invalid signature leaves an error in the thread's OpenSSL error queue.
    if !isValid { ERR_clear_error() }
    return isValid
  }
}
