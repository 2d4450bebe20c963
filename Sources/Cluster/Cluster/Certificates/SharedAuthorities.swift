import Base
import CommandKit
import Cryptography
import JSON
import Linux

/// The authorities of a cluster of several hosts, as the store has them. Each host keeps a copy,
/// from which it makes the files in `pki`.
///
/// The keys are sealed by the cluster's key, which only control hosts have. So neither a node nor a
/// backup of the store gives them away.
struct SharedAuthorities: Hashable, Sendable {
  /// It grows with each change, so that no host goes back to an older copy.
  var generation: Int64
  /// By trust domain, the trusted certificates in PEM, the signer first.
  private let trusted: [String: String]
  private let sealedKeys: Bytes

  private static let context = Bytes("authorities")

  /// Takes what the files of a folder hold.
  init(of plan: ClusterPlan, in folder: ClusterDirectory, key: SymmetricKey, generation: Int64)
    throws
  {
    self.generation = generation
    var trusted: [String: String] = [:]
    var keys = JSONObject()
    for domain in plan.domains {
      trusted[domain.authority] = try Files.read(folder.certificate(domain.authority)).text
    }
    for name in Self.keyNames where Files.exists(folder.key(name)) {
      keys[name] = .string(try Files.read(folder.key(name)).text)
    }
    self.trusted = trusted
    sealedKeys = key.seal(Bytes(JSONValue.object(keys).text()), context: Self.context)
  }

  /// Fails if the value is not one that `json` gives.
  init?(_ json: JSONValue?) {
    guard let generation = json?["generation"]?.int64, let trusted = json?["trusted"]?.object,
      let sealedKeys = json?["sealedKeys"]?.string.flatMap(Base64.decode)
    else { return nil }
    self.generation = generation
    self.trusted = trusted.members.reduce(into: [:]) { $0[$1.name] = $1.value.string }
    self.sealedKeys = sealedKeys
  }

  var json: JSONValue {
    let members = trusted.sorted(by: <).map { JSONObject.Member(name: $0, value: .string($1)) }
    return [
      "generation": .number(JSONNumber(generation)), "trusted": .object(JSONObject(members)),
      "sealedKeys": .string(Base64.encode(sealedKeys)),
    ]
  }

  /// Returns a host's copy; nil where it has none.
  static func kept(in folder: ClusterDirectory) throws -> SharedAuthorities? {
    guard Files.exists(folder.authoritiesFile) else { return nil }
    let stored = try Files.read(folder.authoritiesFile)
    return SharedAuthorities(try? JSONValue(parsing: stored))
  }

  /// Makes this the host's copy, unless that is newer, and has the files agree with the copy.
  func keep(in folder: ClusterDirectory, replacesNewer: Bool = false) throws {
    try folder.withFilesLocked {
      var newest = self
      if !replacesNewer, let known = try Self.kept(in: folder), known.generation > generation {
        newest = known
      }
      try Files.update(folder.authoritiesFile, to: Bytes(newest.json.text(.indented) + "\n"))
      try newest.unpack(into: folder, key: try SymmetricKey.ofCluster(in: folder))
    }
  }

  /// Writes the certificates, and with the cluster's key the keys too.
  func unpack(into folder: ClusterDirectory, key: SymmetricKey?) throws {
    if let key {
      let keys = try keys(openedBy: key)
      for name in Self.keyNames {
        if let pem = keys[name]?.string {
          try Files.update(folder.key(name), to: Bytes(pem))
        } else {
          try Files.removeTree(folder.key(name))
        }
      }
    }
    for domain in TrustDomain.allCases {
      guard let pem = trusted[domain.authority] else { continue }
      try Files.update(folder.certificate(domain.authority), to: Bytes(pem), mode: 0o644)
    }
  }

  /// Returns the authorities that sign now.
  func signers(key: SymmetricKey) throws -> [TrustDomain: CertificateAuthority] {
    let keys = try keys(openedBy: key)
    return try TrustDomain.allCases.reduce(into: [:]) { signers, domain in
      guard let certificates = trusted[domain.authority], let pem = keys[domain.authority]?.string
      else { return }
      signers[domain] = CertificateAuthority(
        certificate: try Certificate(pem: Bytes(certificates)), key: try PrivateKey(pem: Bytes(pem))
      )
    }
  }

  private func keys(openedBy key: SymmetricKey) throws -> JSONValue {
    guard let text = key.open(sealedKeys, context: Self.context),
      let keys = try? JSONValue(parsing: text)
    else {
      throw CommandError(
        "cannot decrypt the CA private keys: this host has the wrong encryption key "
          + "(pki/cluster.key in the cluster directory)",
        advice: "copy pki/cluster.key from another control plane host")
    }
    return keys
  }

  static var keyNames: [String] {
    TrustDomain.allCases.flatMap {
      [$0.authority, $0.authority + TrustDomainAuthorities.successorSuffix]
    }
      + [PKIDirectory.serviceAccounts]
  }
}

extension SymmetricKey {
  /// Reads the key that control hosts share; nil on other hosts.
  static func ofCluster(in folder: ClusterDirectory) throws -> SymmetricKey? {
    guard Files.exists(folder.clusterKey) else { return nil }
    let digits = try Files.read(folder.clusterKey).text.filter { !$0.isWhitespace }
    guard let key = Hex.decode(digits).flatMap(SymmetricKey.init) else {
      throw CommandError(
        "\(folder.clusterKey) is damaged",
        advice: "copy pki/cluster.key from another control plane host")
    }
    return key
  }

  /// Reads that key where the host has to have it.
  static func ofControlHost(in folder: ClusterDirectory) throws -> SymmetricKey {
    guard let key = try ofCluster(in: folder) else {
      throw CommandError(
        "\(folder.clusterKey) is missing",
        advice: "copy pki/cluster.key from another control plane host")
    }
    return key
  }
}
