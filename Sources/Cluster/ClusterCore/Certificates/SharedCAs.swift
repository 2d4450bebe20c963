public import Base
public import JSON

/// The CAs of a multi-host cluster, as stored in the store. Each host saves a copy, from which it
/// generates the files in `pki`.
///
/// The private keys are encrypted with the cluster key, which only control plane hosts have.
/// Neither a node nor a backup of the store exposes them.
public struct SharedCAs: Hashable, Sendable {
  /// Increases with each change, so that no host reverts to an older copy.
  public var generation: Int64
  /// The trusted PEM certificates of each trust domain, with the signer first.
  public let trusted: [String: String]
  public let sealedKeys: Bytes

  /// The suffix of the key of a CA that is trusted but does not sign yet.
  public static let successorSuffix = "-next"

  public init(generation: Int64, trusted: [String: String], sealedKeys: Bytes) {
    self.generation = generation
    self.trusted = trusted
    self.sealedKeys = sealedKeys
  }

  public init?(_ json: JSONValue?) {
    guard let generation = json?["generation"]?.int64,
      let trusted = json?["trusted"].flatMap([String: String].decode),
      let sealedKeys = json?["sealedKeys"]?.string.flatMap(Base64.decode)
    else { return nil }
    (self.generation, self.trusted, self.sealedKeys) = (generation, trusted, sealedKeys)
  }

  public var json: JSONValue {
    [
      "generation": generation.json, "trusted": trusted.json,
      "sealedKeys": Base64.encode(sealedKeys).json,
    ]
  }

  public static var keyNames: [String] {
    TrustDomain.allCases.flatMap { [$0.caName, $0.caName + successorSuffix] }
      + [LeafCertificateSpec.serviceAccountKey]
  }
}
