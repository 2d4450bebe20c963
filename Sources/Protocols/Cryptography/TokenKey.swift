public import Base
internal import COpenSSL
internal import JSON

/// A key that signs and verifies JSON Web Tokens with one configured algorithm.
public struct TokenKey: Sendable {
  private enum KeyMaterial {
    case secret(Bytes)
    /// Without the private key, tokens can only be verified.
    case pair(PublicKey, PrivateKey?)
  }

  private let algorithm: SignatureAlgorithm
  private let material: KeyMaterial
  /// Longer tokens are rejected without being read.
  private static let tokenBytesMax = 16 << 10

  public init(_ algorithm: SignatureAlgorithm, secret: Bytes) {
    precondition(algorithm.isSymmetric && !secret.isEmpty, "an HMAC has a secret")
    self.algorithm = algorithm
    material = .secret(secret)
  }

  /// Throws if the keys do not suit the algorithm or each other.
  public init(
    _ algorithm: SignatureAlgorithm, publicKey: PublicKey, privateKey: PrivateKey?
  ) throws(CryptoError) {
    guard !algorithm.isSymmetric, algorithm.accepts(publicKey) else {
      throw .invalidProfile(reason: "the key has the wrong type for \(algorithm.name)")
    }
    if let privateKey, try PublicKey(of: privateKey).der() != publicKey.der() {
      throw .invalidProfile(reason: "the public key does not match the private key")
    }
    self.algorithm = algorithm
    material = .pair(publicKey, privateKey)
  }

  /// Returns a token with these claims, which are the text of a JSON object; nil without a private
  /// key.
  public func signToken(claims: Bytes) -> String? {
    let header = Bytes(#"{"alg":"\#(algorithm.name)","typ":"JWT"}"#)
    let signed = Base64.encodeURL(header) + "." + Base64.encodeURL(claims)
    let signature: Bytes? =
      switch material {
      case .secret(let secret): algorithm.mac(of: Bytes(signed), secret: secret)
      case .pair(_, let key): key.flatMap { algorithm.signature(of: Bytes(signed), by: $0) }
      }
    return signature.map { signed + "." + Base64.encodeURL($0) }
  }

  /// Returns the claims of a token that this key has signed, and nil for any other token. The
  /// caller checks the claims.
  public func verifiedClaims(of token: Bytes) -> Bytes? {
    guard token.count <= Self.tokenBytesMax, let parts = UnverifiedToken(token.text),
      parts.algorithm == algorithm
    else { return nil }
    switch material {
    case .secret(let secret):
      let expected = algorithm.mac(of: parts.signed, secret: secret).array
      // Safety: both arrays have the compared length.
      guard expected.count == parts.signature.count,
        unsafe CRYPTO_memcmp(expected, parts.signature.array, expected.count) == 0
      else { return nil }
    case .pair(let key, _):
      guard algorithm.isValid(parts.signature, of: parts.signed, by: key) else { return nil }
    }
    return parts.claims
  }
}

/// The parts of a JSON Web Token whose signature is not verified yet (RFC 7515 section 7.1).
struct UnverifiedToken {
  let algorithm: SignatureAlgorithm
  let signed: Bytes
  let claims: Bytes
  let signature: Bytes

  init?(_ token: String) {
    let parts = token.split(byte: ".", omittingEmptySubsequences: false).map(String.init)
    guard parts.count == 3, let text = Base64.decodeURL(parts[0]),
      let header = try? JSONValue(parsing: text), header["crit"] == nil, header["b64"] == nil,
      let algorithm = header["alg"]?.string.flatMap(SignatureAlgorithm.init),
      let claims = Base64.decodeURL(parts[1]), let signature = Base64.decodeURL(parts[2])
    else { return nil }
    (self.algorithm, self.claims, self.signature) = (algorithm, claims, signature)
    signed = Bytes("\(parts[0]).\(parts[1])")
  }
}
