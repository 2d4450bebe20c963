public import Base

/// A P-256 key that signs the messages of ACME (RFC 8555): requests as JWS, and CSRs.
public struct ACMEKey: Sendable {
  private let key: PrivateKey
  private let publicKeyInfo: [UInt8]
  private let algorithm: SignatureAlgorithm

  /// Object identifiers from RFC 2985 section 5.4.2, RFC 5280 section 4.2.1.6 and RFC 5758.
  private static let extensionRequest: [UInt8] = [0x2A, 0x86, 0x48, 0x86, 0xF7, 0x0D, 1, 9, 14]
  private static let subjectAltName: [UInt8] = [0x55, 0x1D, 0x11]
  private static let ecdsaWithSHA256: [UInt8] = [0x2A, 0x86, 0x48, 0xCE, 0x3D, 4, 3, 2]

  public init(_ key: PrivateKey) throws(CryptoError) {
    let publicKey = try PublicKey(of: key)
    guard let algorithm = SignatureAlgorithm("ES256"), algorithm.accepts(publicKey) else {
      throw .invalidProfile(reason: "expected an ECDSA P-256 key")
    }
    (self.key, self.algorithm, publicKeyInfo) = (key, algorithm, try publicKey.der().array)
  }

  /// The public key as a JWK, in the canonical form of RFC 7638.
  public var webKey: String {
    let point = publicKeyInfo.suffix(64)
    let x = Base64.encodeURL(Bytes(Array(point.prefix(32))))
    let y = Base64.encodeURL(Bytes(Array(point.suffix(32))))
    return #"{"crv":"P-256","kty":"EC","x":"\#(x)","y":"\#(y)"}"#
  }

  public var thumbprint: String { Base64.encodeURL(Digest.hash(Bytes(webKey), .sha256)) }

  /// Returns an ES256 signature.
  public func sign(_ message: Bytes) throws(CryptoError) -> Bytes {
    guard let signature = algorithm.signature(of: message, by: key) else {
      throw .library(reason: "cannot sign with the key")
    }
    return signature
  }

  /// Returns a PKCS #10 request in DER, with an empty subject and these DNS names.
  public func certificateRequest(for hosts: [String]) throws(CryptoError) -> Bytes {
    guard hosts.count <= 100, hosts.allSatisfy({ $0.utf8.count <= 253 }) else {
      throw .invalidProfile(reason: "a certificate can have at most 100 names of 253 bytes each")
    }
    let names = DER.sequence(hosts.flatMap { DER.element(0x82, Array($0.utf8)) })
    let extensions = DER.sequence(
      DER.sequence(DER.objectIdentifier(Self.subjectAltName) + DER.element(0x04, names)))
    let attribute = DER.sequence(
      DER.objectIdentifier(Self.extensionRequest) + DER.element(0x31, extensions))
    let parts = [DER.integer([]), DER.sequence([]), publicKeyInfo, DER.element(0xA0, attribute)]
    let info = DER.sequence(Array(parts.joined()))
    let halves = try sign(Bytes(info)).array
    let signature = DER.integer(Array(halves.prefix(32))) + DER.integer(Array(halves.suffix(32)))
    let signedWith = DER.sequence(DER.objectIdentifier(Self.ecdsaWithSHA256))
    return Bytes(DER.sequence(info + signedWith + DER.bitString(DER.sequence(signature))))
  }
}
