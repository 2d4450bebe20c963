import Base
import ClusterCore
import CommandKit
import Daemons
import EventLoop
import Linux

/// Reads `--apiserver-flag` of `up` and `init`.
enum APIServerOptions {
  /// The flags that users may set. `up` manages the others, such as listen addresses and keys.
  private static let allowed = [
    "audit-", "oidc-", "max-", "enable-", "request-timeout", "api-audiences",
    "service-account-issuer", "log-level", "tls-min-version", "tls-cipher-suites",
    "history-retention", "history-max-size", "authentication-config",
  ]
  private static let paths = [
    "audit-policy-file", "audit-log-path", "oidc-ca-file", "oidc-jwks-file",
    "authentication-config",
  ]

  /// Validates the flags now, because a server that rejects them would crash-loop.
  static func validated(_ flags: [String]) throws -> [String] {
    try InvalidFlagError.withContext("--apiserver-flag") {
      let parsed = try parse(flags)
      let setFlags = FlagSet.ofAPIServer.flags.map(\.name).filter(parsed.isGiven)
      if let name = setFlags.first(where: { !allowed.contains(where: $0.hasPrefix) }) {
        throw InvalidFlagError("--\(name) is managed by keelson up and cannot be overridden")
      }
      _ = try parsed.logLevel()
      _ = try (APIServerFlags(parsed).coreConfiguration(), APIAccessFlags(parsed).auditFile())
      _ = try (parsed.tlsPolicy(), HistoryFlags(parsed).settings())
    }
    return flags
  }

  /// Throws if a file that the flags name has become invalid, so that an API server cannot start.
  static func checkFiles(namedBy flags: [String]) throws {
    try CommandError.withContext(
      "the API server could not start again", advice: "correct the file, then try again"
    ) {
      _ = try APIServerFlags(try parse(flags)).coreConfiguration()
    }
  }

  /// Standard output takes the place of the default audit log, so that a check creates no file.
  private static func parse(_ flags: [String]) throws -> FlagValues {
    try FlagSet.ofAPIServer.parse(["--audit-log-path=-"] + flags)
  }

  /// Makes a relative path in `--NAME=VALUE` absolute, because servers have a different working
  /// directory than `up`.
  static func withAbsolutePath(_ flag: String) throws -> String {
    guard let (name, value) = flag.split(atFirst: "="), paths.contains(String(name.dropFirst(2))),
      !["", "-"].contains(value)
    else { return flag }
    return "\(name)=\(try absolutePath(String(value)))"
  }
}
