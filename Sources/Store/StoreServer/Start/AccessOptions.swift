import Base
import Cryptography
import Linux
import StoreServerCore

/// The options that restrict access to a member. Each is enforced or rejected, never ignored.
struct AccessOptions {
  let values: FlagValues

  /// The flags that restrict which certificates may connect.
  static let clientFlags = [
    "client-cert-auth", "client-crl-file", "client-cert-allowed-hostname", "trusted-ca-file",
  ]
  static let peerFlags = [
    "peer-client-cert-auth", "peer-crl-file", "peer-cert-allowed-hostname", "peer-cert-allowed-cn",
    "peer-trusted-ca-file",
  ]
  static let allFlags: [String] =
    clientFlags + peerFlags + [
      "tls-min-version", "tls-max-version", "cipher-suites", "node-trusted-ca-file",
      "certificate-roles", "cors", "host-whitelist",
    ]

  static func declareFlags(_ flags: inout FlagSet) {
    for side in ["client", "peer"] {
      flags.declare(
        "\(side)-crl-file", .text,
        help: "certificate revocation list (CRL) file for \(side) certificates")
      flags.declare(
        "\(side)-cert-allowed-hostname", .text,
        help: "comma-separated subject alternative names (SANs); a \(side) certificate must have "
          + "one of them")
    }
    flags.declare(
      "tls-min-version", .text, help: "minimum TLS version: TLS1.2 or TLS1.3 (default TLS1.2)")
    flags.declare(
      "tls-max-version", .text, help: "maximum TLS version: TLS1.2 or TLS1.3 (default TLS1.3)")
    flags.declare("cipher-suites", .text, help: "allowed TLS cipher suites, comma-separated")
  }

  /// Returns the value of one of `allFlags`; empty if it is unset or false.
  func flagValue(_ flag: String) -> String {
    guard flag.hasSuffix(bytes: "cert-auth") else { return values.text(flag) }
    return values.boolean(flag) ? "true" : ""
  }

  func isSet(_ flag: String) -> Bool { !flagValue(flag).isEmpty }

  /// Returns a flag's name as the user wrote it.
  func flagNameAsGiven(_ flag: String) -> String {
    if case .environment(let variable)? = values.source(of: flag) { variable } else { "--\(flag)" }
  }

  func listFlagValue(_ flag: String) throws(ConfigurationError) -> [String] {
    let items = flagValue(flag).split(byte: ",").map(String.init)
    if items.isEmpty, isSet(flag) {
      throw .unusable(flagNameAsGiven(flag), reason: "the list is empty")
    }
    return items
  }

  /// Returns the policy of the port whose flags begin with `prefix`.
  func tlsPolicy(prefix: String) throws(ConfigurationError) -> TLSPolicy {
    let side = prefix == "peer-" ? "peer" : "client"
    var policy = TLSPolicy()
    policy.versionMin = try parseTLSVersion("tls-min-version") ?? policy.versionMin
    policy.versionMax = try parseTLSVersion("tls-max-version") ?? policy.versionMax
    policy.cipherSuites = try listFlagValue("cipher-suites")
    if isSet("\(side)-crl-file") { policy.revocationFile = flagValue("\(side)-crl-file") }
    if prefix != "node-" {
      policy.allowedHosts = try listFlagValue("\(side)-cert-allowed-hostname")
    }
    return policy
  }

  private func parseTLSVersion(_ flag: String) throws(ConfigurationError) -> TLSPolicy.Version? {
    switch flagValue(flag) {
    case "": return nil
    case "TLS1.2": return .tls12
    case "TLS1.3": return .tls13
    default: throw .unusable(flagNameAsGiven(flag), reason: "expected TLS1.2 or TLS1.3")
    }
  }

  /// Rejects plain HTTP listeners that would bypass a required certificate.
  ///
  /// Returns warnings for two common setups that only the local host can reach: a loopback or Unix
  /// URL next to an HTTPS URL, and the default peer URL of a single member.
  func checkListeners(
    clients: [MemberURL], peers: [MemberURL]
  ) throws(ConfigurationError) -> [String] {
    var warnings: [String] = []
    for (flags, urls, isDefault) in [
      (Self.clientFlags, clients, false),
      (Self.peerFlags, peers, !values.isGiven("listen-peer-urls")),
    ] {
      guard let flag = flags.first(where: isSet) else { continue }
      for url in urls where !url.isSecure {
        let reason = "\(url) accepts connections without a certificate"
        let isLocal =
          url.socketPath != nil || url.host == "localhost"
          || SocketHost(url.host)?.isLoopback == true
        guard isLocal, isDefault || urls.contains(where: \.isSecure) else {
          throw .unusable(
            flagNameAsGiven(flag), reason: "\(reason); use https, or remove this setting")
        }
        warnings.append("\(reason), although \(flagNameAsGiven(flag)) is set")
      }
    }
    return warnings
  }
}
