import Base
import ClusterCore
import CommandKit
import Cryptography
import JSON
import Linux

extension SharedCAs {
  private static let context = Bytes("authorities")

  fileprivate static let keyAdvice = "copy pki/cluster.key from another control plane host"

  init(of plan: ClusterPlan, in directory: ClusterDirectory, key: SymmetricKey, generation: Int64)
    throws
  {
    var trusted: [String: String] = [:]
    var keys = JSONObject()
    for domain in plan.domains {
      trusted[domain.caName] = try Files.read(directory.certificateFile(domain.caName)).text
    }
    for name in Self.keyNames where Files.exists(directory.privateKeyFile(name)) {
      keys[name] = .string(try Files.read(directory.privateKeyFile(name)).text)
    }
    let sealedKeys = key.seal(Bytes(JSONValue.object(keys).text()), context: Self.context)
    self.init(generation: generation, trusted: trusted, sealedKeys: sealedKeys)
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
      signers[domain] = try CertificateAuthority(
        certificate: Certificate(pem: Bytes(certificates)), key: PrivateKey(pem: Bytes(pem)))
    }
  }

  private func privateKeys(decryptedWith key: SymmetricKey) throws -> JSONValue {
    guard let keys = key.open(sealedKeys, context: Self.context)?.json else {
      throw CommandError(
        "cannot decrypt the CA private keys: this host has the wrong encryption key "
          + "(pki/cluster.key in the cluster directory)", advice: Self.keyAdvice)
    }
    return keys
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
