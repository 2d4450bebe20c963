import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// A Secret with certificates or passwords for an Ingress or a Gateway.
struct IngressSecret {
  private let name: String
  private let data: StringMap

  private static let encodedBytesMax = 64 << 10
  /// The maximum total cost of a Secret's password hashes. Computing all of them takes at most 2
  /// seconds.
  private static let passwordCostMax = 2048

  init(_ key: ObjectKey, in view: ClusterView) throws(IngressProblem) {
    guard let secret = view[key] else { throw IngressProblem(.badCertificate, missing: key) }
    (name, data) = (key.name, CoreV1.Secret(secret).data)
  }

  var hasKey: Bool { data["tls.key"] != nil }

  func certificate(for hosts: [String]) throws(IngressProblem) -> IngressRecord.Certificate {
    guard let chain = data["tls.crt"], let key = data["tls.key"],
      chain.utf8.count + key.utf8.count <= Self.encodedBytesMax
    else { throw makeSecretProblem("must contain tls.crt and tls.key, at most 48 KiB in total") }
    return .init(secret: name, hosts: hosts, chain: chain, key: key)
  }

  func caCertificate() throws(IngressProblem) -> IngressRecord.Certificate {
    guard let chain = data["ca.crt"] else { throw makeSecretProblem("must contain ca.crt") }
    return .init(secret: name, hosts: [], chain: chain, key: nil)
  }

  /// Returns the CA certificates for clients. Revoked certificates must not be accepted.
  func clientAuthority() throws(IngressProblem) -> IngressRecord.Certificate {
    guard data["ca.crl"] == nil else {
      throw makeSecretProblem("contains ca.crl, but revocation lists are not supported")
    }
    return try caCertificate()
  }

  /// Reads an htpasswd file from the key `auth`, or else one hash from each key.
  func parsePasswordHashes(isMap: Bool) throws(IngressProblem) -> [String: PasswordHash] {
    func decodeBase64(_ text: String?) -> String { text.flatMap(Base64.decode)?.text ?? "" }
    let file =
      isMap
      ? data.entries.map { "\($0):\(decodeBase64($1).trimmed)\n" }.joined()
      : decodeBase64(data["auth"])
    let lines = (file.removingPrefix("\u{FEFF}") ?? file).split(
      byte: "\n", omittingEmptySubsequences: false)
    var users: [String: PasswordHash] = [:]
    for (index, line) in lines.map(\.trimmed).enumerated()
    where !line.isEmpty && !line.hasPrefix(bytes: "#") {
      let fields = line.split(byte: ":").map(String.init)
      guard fields.count > 1, let hash = PasswordHash(fields[1]) else {
        throw makeSecretProblem(
          "has no supported password hash in entry \(index + 1); "
            + "create it with 'htpasswd -B' and a cost of at most 12")
      }
      users[fields[0]] = users[fields[0]] ?? hash
    }
    guard !users.isEmpty else {
      throw makeSecretProblem("must contain an htpasswd file in the key auth")
    }
    guard users.values.reduce(0, { $0 + $1.cost }) <= Self.passwordCostMax else {
      throw makeSecretProblem(
        "has too many expensive password hashes; lower their cost, or use auth-url")
    }
    return users
  }

  private func makeSecretProblem(_ text: String) -> IngressProblem {
    IngressProblem(.badCertificate, "secret/\(name) \(text)")
  }
}
