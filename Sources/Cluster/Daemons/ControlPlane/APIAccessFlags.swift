public import APIServer
import APIServerCore
public import Base
public import ClusterCore
import CommandKit
import Cryptography
import JSON
import Linux

/// Reads the flags of `keelson apiserver` for external tokens, the audit log and flow control.
public struct APIAccessFlags {
  private let values: FlagValues

  public init(_ values: FlagValues) {
    self.values = values
  }

  static func declare(in flags: inout FlagSet) {
    flags.declare(
      "enable-bootstrap-token-auth", .boolean,
      help: "authenticate bootstrap tokens, which are Secrets of type "
        + "bootstrap.kubernetes.io/token")
    flags.declare(
      "authentication-config", .text,
      help: "file with an AuthenticationConfiguration, which defines OIDC issuers and anonymous "
        + "access; it is reloaded when it changes")
    declareOIDC(in: &flags)
    flags.declare(
      "audit-policy-file", .text,
      help: "file with the audit Policy, which defines the requests to log (default: the "
        + "metadata of all requests except routine ones)")
    flags.declare(
      "audit-log-path", .text,
      help: "path of the audit log file; - means standard output, and an empty value means no log")
    flags.declare(
      "audit-log-maxsize", .integer, default: "100",
      help: "size in MiB at which the audit log file is rotated")
    flags.declare(
      "audit-log-maxbackup", .integer, default: "0",
      help: "maximum number of old audit log files to retain; 0 means no limit")
    flags.declare(
      "audit-log-maxage", .integer, default: "0",
      help: "maximum number of days to retain old audit log files; 0 means no limit")
    flags.declare(
      "max-requests-inflight", .integer, default: "400",
      help: "this value plus --max-mutating-requests-inflight is the total number of "
        + "concurrent requests that API Priority and Fairness allows")
    flags.declare(
      "max-mutating-requests-inflight", .integer, default: "200",
      help: "this value plus --max-requests-inflight is the total number of "
        + "concurrent requests that API Priority and Fairness allows")
  }

  private static func declareOIDC(in flags: inout FlagSet) {
    flags.declare("oidc-issuer-url", .text, help: "HTTPS URL of the OpenID Connect (OIDC) issuer")
    flags.declare(
      "oidc-client-id", .text, help: "OIDC client ID that ID tokens must have as their audience")
    flags.declare(
      "oidc-ca-file", .text,
      help: "PEM CA bundle for verifying the OIDC issuer (default: the system's root CAs)")
    flags.declare(
      "oidc-jwks-file", .text,
      help: "JWK Set file with the OIDC issuer's keys; if set, the issuer is never contacted")
    flags.declare(
      "oidc-signing-algs", .repeated,
      help: "comma-separated signing algorithms to accept in ID tokens: "
        + "\(JSONWebKey.algorithms.joined(separator: ", ")) (default RS256)")
    flags.declare(
      "oidc-username-claim", .text, default: "sub", help: "OIDC claim to use as the user name")
    flags.declare(
      "oidc-username-prefix", .text,
      help: "prefix for OIDC user names; - disables the prefix (default: the issuer URL followed "
        + "by #, or no prefix for the email claim)")
    flags.declare("oidc-groups-claim", .text, help: "OIDC claim that lists the user's groups")
    flags.declare("oidc-groups-prefix", .text, help: "prefix for OIDC group names")
    flags.declare(
      "oidc-required-claim", .repeated, help: "NAME=VALUE claim that every ID token must contain")
  }

  func apply(to core: inout APICore.Configuration) throws(InvalidFlagError) {
    core.settings.hasBootstrapTokens = values.boolean("enable-bootstrap-token-auth")
    if let file = try authenticationFile() {
      core.settings.authentication = file.configuration
    } else if let issuer = try oidcSettings() {
      core.settings.authentication = AuthenticationConfiguration(issuers: [issuer])
    }
    core.auditPolicy = try auditPolicy()
    core.seats =
      try boundedInteger("max-requests-inflight") + boundedInteger("max-mutating-requests-inflight")
    guard core.seats > 0 else {
      throw InvalidFlagError(
        "--max-requests-inflight and --max-mutating-requests-inflight cannot both be 0")
    }
  }

  // MARK: - The audit log

  private func auditPolicy() throws(InvalidFlagError) -> AuditPolicy? {
    let path = values.text("audit-policy-file")
    guard path.isEmpty || values.isGiven("audit-log-path") else {
      throw InvalidFlagError("--audit-policy-file requires --audit-log-path")
    }
    guard values.nonEmptyText("audit-log-path") != nil else { return nil }
    let text = try readFile("audit-policy-file") ?? DefaultAuditPolicy.document
    return try InvalidFlagError.withContext("--audit-policy-file: \(path)") {
      try AuditPolicy(parsing: text)
    }
  }

  /// Creates the file and its directory, so that an unwritable path causes an error at startup.
  public func auditFile() throws(InvalidFlagError) -> AuditFile? {
    guard let path = values.nonEmptyText("audit-log-path") else { return nil }
    var rotation = AuditRotation()
    let mebibytes = try boundedInteger("audit-log-maxsize")
    if mebibytes > 0 { rotation.bytesMax = UInt64(mebibytes) << 20 }
    rotation.backupsMax = try boundedInteger("audit-log-maxbackup")
    rotation.daysMax = Int64(try boundedInteger("audit-log-maxage"))
    return try InvalidFlagError.withContext("--audit-log-path: \(path)") {
      try AuditFile(path: path, rotation)
    }
  }

  // MARK: - OIDC

  func authenticationFile() throws(InvalidFlagError) -> AuthenticationFile? {
    guard let path = values.nonEmptyText("authentication-config") else { return nil }
    if let setFlag = firstOIDCFlag {
      throw InvalidFlagError(
        "--authentication-config cannot be combined with --\(setFlag); move the issuer to the file")
    }
    return try InvalidFlagError.withContext("--authentication-config: \(path)") {
      try AuthenticationFile(
        path: path, serviceAccountIssuer: values.text("service-account-issuer"))
    }
  }

  private var firstOIDCFlag: String? {
    FlagSet.ofAPIServer.flags.map(\.name).first {
      $0.hasPrefix(bytes: "oidc-") && values.isGiven($0)
    }
  }

  private func oidcSettings() throws(InvalidFlagError) -> OIDCSettings? {
    let (issuer, clientID) = (values.text("oidc-issuer-url"), values.text("oidc-client-id"))
    guard !issuer.isEmpty, !clientID.isEmpty else {
      guard let setFlag = firstOIDCFlag else { return nil }
      throw InvalidFlagError("--\(setFlag) requires both --oidc-issuer-url and --oidc-client-id")
    }
    guard AuthenticationConfiguration.isIssuerURL(issuer) else {
      throw InvalidFlagError(
        "--oidc-issuer-url: expected an https URL without a query string or fragment")
    }
    guard issuer != values.text("service-account-issuer") else {
      throw InvalidFlagError("--oidc-issuer-url: must differ from --service-account-issuer")
    }
    var settings = OIDCSettings(issuer: issuer, audiences: [clientID], username: usernameMapping)
    if let pem = try readFile("oidc-ca-file") {
      do throws(CryptoError) { _ = try Certificate(pem: pem) } catch {
        throw InvalidFlagError(
          "--oidc-ca-file: \(values.text("oidc-ca-file")): no PEM certificate found")
      }
      settings.keySource.caBundle = pem
    }
    if let keys = try readFile("oidc-jwks-file") {
      guard (try? JSONValue(parsing: keys))?["keys"]?.array != nil else {
        throw InvalidFlagError(
          "--oidc-jwks-file: the file must contain a JWK Set, such as {\"keys\": [...]}")
      }
      settings.keySource.file = values.text("oidc-jwks-file")
    }
    let algorithms = values.listValue("oidc-signing-algs")
    if let unknown = algorithms.first(where: { !JSONWebKey.algorithms.contains($0) }) {
      throw InvalidFlagError(
        "--oidc-signing-algs: \(unknown) is not one of "
          + "\(JSONWebKey.algorithms.joined(separator: ", "))")
    }
    if !algorithms.isEmpty { settings.algorithms = algorithms }
    settings.groups = values.nonEmptyText("oidc-groups-claim").map {
      .claim($0, prefix: values.text("oidc-groups-prefix"))
    }
    for claim in values.repeatedValues("oidc-required-claim") {
      let sides = claim.split(byte: "=", maxSplits: 1).map(String.init)
      guard sides.count == 2 else {
        throw InvalidFlagError("--oidc-required-claim: expected NAME=VALUE")
      }
      settings.requiredClaims[sides[0]] = sides[1]
    }
    return settings
  }

  private var usernameMapping: OIDCSettings.ClaimMapping {
    let claim = values.text("oidc-username-claim")
    let defaultPrefix = claim == "email" ? "" : values.text("oidc-issuer-url") + "#"
    let prefix = values.nonEmptyText("oidc-username-prefix") ?? defaultPrefix
    return .claim(claim, prefix: prefix == "-" ? "" : prefix)
  }

  // MARK: - Values

  private func boundedInteger(_ flag: String) throws(InvalidFlagError) -> Int {
    guard (0...1_000_000).contains(values.integer(flag)) else {
      throw InvalidFlagError("--\(flag): 0 to 1000000")
    }
    return Int(values.integer(flag))
  }

  private func readFile(_ flag: String) throws(InvalidFlagError) -> Bytes? {
    guard let path = values.nonEmptyText(flag) else { return nil }
    return try InvalidFlagError.withContext("--\(flag): \(path)") { try Files.read(path) }
  }
}
