import Base
import ClusterCore
import CommandKit
import Cryptography
import JSON
import Linux

/// The CAs of a multi-host cluster, as stored in the store. Each host saves a copy, from which it
/// generates the files in `pki`.
///
/// The private keys are encrypted with the cluster key, which only control plane hosts have.
/// Neither a node nor a backup of the store exposes them.
struct SharedCAs: Hashable, Sendable {
  /// Increases with each change, so that no host reverts to an older copy.
  var generation: Int64
  /// The trusted PEM certificates of each trust domain, with the signer first.
  private let trusted: [String: String]
  private let sealedKeys: Bytes

  private static let context = Bytes("authorities")
  fileprivate static let keyAdvice = "copy pki/cluster.key from another control plane host"

  init(of plan: ClusterPlan, in directory: ClusterDirectory, key: SymmetricKey, generation: Int64)
    throws
  {
    self.generation = generation
    var trusted: [String: String] = [:]
    var keys = JSONObject()
    for domain in plan.domains {
      trusted[domain.caName] = try Files.read(directory.certificateFile(domain.caName)).text
    }
    for name in Self.keyNames where Files.exists(directory.privateKeyFile(name)) {
      keys[name] = .string(try Files.read(directory.privateKeyFile(name)).text)
    }
    self.trusted = trusted
    sealedKeys = key.seal(Bytes(JSONValue.object(keys).text()), context: Self.context)
  }

  init?(_ json: JSONValue?) {
    guard let generation = json?["generation"]?.int64,
      let trusted = json?["trusted"].flatMap([String: String].decode),
      let sealedKeys = json?["sealedKeys"]?.string.flatMap(Base64.decode)
    else { return nil }
    (self.generation, self.trusted, self.sealedKeys) = (generation, trusted, sealedKeys)
  }

  var json: JSONValue {
    [
      "generation": generation.json, "trusted": trusted.json,
      "sealedKeys": Base64.encode(sealedKeys).json,
    ]
  }

  static func load(in directory: ClusterDirectory) throws -> SharedCAs? {
    SharedCAs(try Files.readJSON(directory.sharedCAsFile))
  }

  /// Saves this value as the host's copy unless that copy is newer, and updates the CA files to
  /// match the copy.
  func save(in directory: ClusterDirectory, replacesNewer: Bool = false) throws {
    try directory.withFilesLocked {
      var newest = self
      if !replacesNewer, let saved = try Self.load(in: directory), saved.generation > generation {
        newest = saved
      }
      try Files.update(directory.sharedCAsFile, to: Bytes(newest.json.text(.indented) + "\n"))
      try newest.writeCAFiles(into: directory, key: try SymmetricKey.readClusterKey(in: directory))
    }
  }

  /// Writes the CA certificates, and also the private keys if the cluster key is given.
  func writeCAFiles(into directory: ClusterDirectory, key: SymmetricKey?) throws {
    if let key {
      let keys = try privateKeys(decryptedWith: key)
      for name in Self.keyNames {
        if let pem = keys[name]?.string {
          try Files.update(directory.privateKeyFile(name), to: Bytes(pem))
        } else {
          try Files.removeTree(directory.privateKeyFile(name))
        }
      }
    }
    for domain in TrustDomain.allCases {
      guard let pem = trusted[domain.caName] else { continue }
      try Files.update(directory.certificateFile(domain.caName), to: Bytes(pem), mode: 0o644)
    }
  }

  func signingCAs(key: SymmetricKey) throws -> [TrustDomain: CertificateAuthority] {
    let keys = try privateKeys(decryptedWith: key)
    return try TrustDomain.allCases.reduce(into: [:]) { signers, domain in
      guard let certificates = trusted[domain.caName], let pem = keys[domain.caName]?.string
      else { return }
      signers[domain] = CertificateAuthority(
        certificate: try Certificate(pem: Bytes(certificates)), key: try PrivateKey(pem: Bytes(pem))
      )
    }
  }

  private func privateKeys(decryptedWith key: SymmetricKey) throws -> JSONValue {
    guard let text = key.open(sealedKeys, context: Self.context),
      let keys = try? JSONValue(parsing: text)
    else {
      throw CommandError(
        "cannot decrypt the CA private keys: this host has the wrong encryption key "
          + "(pki/cluster.key in the cluster directory)", advice: Self.keyAdvice)
    }
    return keys
  }

  static var keyNames: [String] {
    TrustDomain.allCases.flatMap { [$0.caName, $0.caName + TrustDomainCAs.successorSuffix] }
      + [PKIDirectory.serviceAccounts]
  }
}

extension SymmetricKey {
  /// Reads the key that control plane hosts share. Returns nil on other hosts.
  static func readClusterKey(in directory: ClusterDirectory) throws -> SymmetricKey? {
    guard Files.exists(directory.clusterKey) else { return nil }
    let digits = try Files.read(directory.clusterKey).text.filter { !$0.isWhitespace }
    guard let key = Hex.decode(digits).flatMap(SymmetricKey.init) else {
      throw CommandError("\(directory.clusterKey) is damaged", advice: SharedCAs.keyAdvice)
    }
    return key
  }

  static func requireClusterKey(in directory: ClusterDirectory) throws -> SymmetricKey {
    guard let key = try readClusterKey(in: directory) else {
      throw CommandError("\(directory.clusterKey) is missing", advice: SharedCAs.keyAdvice)
    }
    return key
  }
}
