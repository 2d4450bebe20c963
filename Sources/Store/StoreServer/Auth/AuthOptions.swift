import Base
import Cryptography
import Linux

/// How a member hashes passwords and issues tokens: `--auth-token` and related flags.
struct AuthOptions: Equatable, Sendable {
  /// The key for JWTs; nil for simple tokens.
  private(set) var key: TokenKey?
  /// How long a JWT is valid, or a simple token after its last use.
  private(set) var tokenLifetime: Duration
  let bcryptCost: Int
  /// False for an empty `--auth-token`, with which etcd accepts only certificates.
  let usesTokens: Bool
  /// Messages about values that were replaced, for the log.
  let warnings: [String]
  /// Whether a client certificate's CN names a user.
  let trustsCommonName: Bool
  /// The value of `--auth-token`. `==` compares this value instead of `key`.
  private let tokenFlag: String

  static func == (left: Self, right: Self) -> Bool {
    (left.tokenFlag, left.tokenLifetime, left.bcryptCost, left.trustsCommonName)
      == (right.tokenFlag, right.tokenLifetime, right.bcryptCost, right.trustsCommonName)
  }

  static func declareFlags(_ flags: inout FlagSet) {
    flags.declare(
      "auth-token", .text, default: "simple",
      help: "type of authentication token: \"simple\", or \"jwt\" with options, such as "
        + "\"jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m\"")
    flags.declare(
      "auth-token-ttl", .integer, default: "300",
      help: "seconds until an unused authentication token expires, with --auth-token=simple")
    flags.declare(
      "bcrypt-cost", .integer, default: "10",
      help: "bcrypt cost factor for password hashes, from 4 to 31")
  }

  init(_ values: FlagValues) throws(ConfigurationError) {
    tokenFlag = values.text("auth-token")
    trustsCommonName = values.boolean("client-cert-auth")
    usesTokens = !tokenFlag.isEmpty
    let cost = Int(clamping: values.integer("bcrypt-cost"))
    bcryptCost = Bcrypt.costs.contains(cost) ? cost : 10
    warnings = bcryptCost == cost ? [] : ["--bcrypt-cost must be from 4 to 31; using 10"]
    let seconds = values.integer("auth-token-ttl")
    guard (0...1 << 32).contains(seconds) else {
      throw .unusable(
        "--auth-token-ttl", reason: "expected a number of seconds from 1 to \(1 << 32)")
    }
    // As in etcd, 0 selects the default of 300 seconds.
    tokenLifetime = .seconds(seconds == 0 ? 300 : seconds)
    let parts = tokenFlag.split(byte: ",").map(String.init)
    if parts == ["simple"] || !usesTokens { return }
    guard parts.first == "jwt" else {
      throw Self.invalidAuthTokenError(
        "the token type must be \"simple\", or \"jwt\" with options, such as "
          + "\"jwt,sign-method=RS256,priv-key=FILE\"")
    }
    try parseJWTOptions(parts.dropFirst())
  }

  private mutating func parseJWTOptions(_ parts: ArraySlice<String>) throws(ConfigurationError) {
    var options: [String: String] = [:]
    for part in parts {
      let pair = part.split(byte: "=").map(String.init)
      guard pair.count == 2, ["sign-method", "pub-key", "priv-key", "ttl"].contains(pair[0]),
        options.updateValue(pair[1], forKey: pair[0]) == nil
      else {
        throw Self.invalidAuthTokenError(
          "invalid or repeated JWT option \"\(part)\"; write each option once, as "
            + "NAME=VALUE, where NAME is sign-method, pub-key, priv-key or ttl")
      }
    }
    guard let algorithm = options["sign-method"].flatMap(SignatureAlgorithm.init) else {
      throw Self.invalidAuthTokenError(
        "the JWT option sign-method is required and must be one of "
          + SignatureAlgorithm.names.joined(separator: ", "))
    }
    guard let lifetime = Duration(goText: options["ttl"] ?? "5m"), lifetime >= .seconds(1) else {
      throw Self.invalidAuthTokenError(
        "the JWT option ttl must be a duration of at least 1s, such as ttl=5m")
    }
    tokenLifetime = lifetime
    key = try Self.readKey(algorithm, options)
  }

  private static func readKey(
    _ algorithm: SignatureAlgorithm, _ options: [String: String]
  ) throws(ConfigurationError) -> TokenKey {
    let privateKey = try options["priv-key"].map(Self.readKeyFile)
    guard !algorithm.isSymmetric else {
      guard let secret = privateKey?.content, !secret.isEmpty else {
        throw Self.invalidAuthTokenError(
          "sign-method=\(algorithm.name) requires the option priv-key=FILE, where FILE "
            + "contains the shared secret and is not empty")
      }
      return TokenKey(algorithm, secret: secret)
    }
    guard let publicKey = try options["pub-key"].map(Self.readKeyFile) ?? privateKey else {
      throw Self.invalidAuthTokenError(
        "sign-method=\(algorithm.name) requires a key; add priv-key=FILE to sign and "
          + "verify tokens, or pub-key=FILE to only verify them")
    }
    do throws(CryptoError) {
      return try TokenKey(
        algorithm, publicKey: PublicKey(pem: publicKey.content, path: publicKey.path),
        privateKey: privateKey.map { file throws(CryptoError) in
          try PrivateKey(pem: file.content, path: file.path)
        })
    } catch {
      throw Self.invalidAuthTokenError("\(error)")
    }
  }

  private static func readKeyFile(_ path: String) throws(ConfigurationError) -> (
    path: String, content: Bytes
  ) {
    do {
      return (path, try Files.read(path))
    } catch {
      throw invalidAuthTokenError("cannot read \(path): \(error)")
    }
  }

  private static func invalidAuthTokenError(_ reason: String) -> ConfigurationError {
    .unusable("--auth-token", reason: reason)
  }
}
