import Base
import EtcdAPI
import StoreClient

/// The connection flags that only the subcommands of `keelson store` accept.
extension ClientConfiguration {
  /// The flags of `declareSubcommandFlags`, all of which the environment may set.
  static let subcommandEnvironmentFlags = [
    "user", "password", "auth-jwt-token", "debug", "max-request-bytes", "max-recv-bytes",
    "discovery-srv", "discovery-srv-name", "insecure-discovery",
  ]

  static func declareSubcommandFlags(_ flags: inout FlagSet) {
    declareUserFlags(&flags, prefix: "", of: "the store")
    flags.declare(
      "auth-jwt-token", .text, help: "JWT to authenticate with, instead of a user name and password"
    )
    flags.declare("debug", .boolean, help: "log each request to standard error")
    flags.declare(
      "max-request-bytes", .integer, help: "maximum request size in bytes (0: no limit)")
    flags.declare("max-recv-bytes", .integer, help: "maximum response size in bytes; 0 means 2 GiB")
    flags.declare(
      "discovery-srv", letter: "d", .text, help: "domain whose DNS SRV records list the endpoints")
    flags.declare(
      "discovery-srv-name", .text,
      help: "suffix of the SRV service names that --discovery-srv looks up (_etcd-client-SUFFIX "
        + "and _etcd-client-ssl-SUFFIX)")
    flags.declare(
      "insecure-discovery", .boolean, default: "true",
      help: "accept endpoints from --discovery-srv that do not use TLS or are outside that domain")
  }

  /// Declares `--PREFIXuser` and `--PREFIXpassword`.
  static func declareUserFlags(_ flags: inout FlagSet, prefix: String, of store: String) {
    flags.declare(
      prefix + "user", .text,
      help: "user name for authentication to \(store), as NAME or NAME:PASSWORD; prompts if the "
        + "password is omitted")
    flags.declare(prefix + "password", .text, help: "password for --\(prefix)user")
  }

  mutating func applySubcommandFlags(
    _ values: FlagValues, _ console: CommandConsole
  ) throws(CommandFailure) {
    options.logsRequests = values.boolean("debug")
    options.requestBytesMax = try Self.parseByteLimit("max-request-bytes", values)
    options.responseBytesMax = try Self.parseByteLimit("max-recv-bytes", values)
    if !values.boolean("insecure-transport") { try requireTLS(flag: "insecure-transport") }
    if let token = values.nonEmptyText("auth-jwt-token") {
      guard values.nonEmptyText("user") == nil else {
        throw CommandFailure(.badArguments, "--auth-jwt-token and --user are mutually exclusive")
      }
      guard token.utf8.allSatisfy({ (0x20...0x7E).contains($0) }) else {
        throw CommandFailure(.badArguments, "--auth-jwt-token must be one line of ASCII")
      }
      credentials.token = token
    }
    try applyUserFlags(values, prefix: "", prompt: "Password: ", console)
  }

  /// Returns the configuration of a second store from `--PREFIXcacert`, `--PREFIXcert`,
  /// `--PREFIXkey` and the user flags. It shares only the timeouts and limits with this one.
  func secondStoreConfiguration(
    at endpoints: String, _ values: FlagValues, prefix: String, prompt: String,
    _ console: CommandConsole
  ) throws(CommandFailure) -> ClientConfiguration {
    var other = self
    other.options.followsMembers = false
    other.endpoints = endpoints.split { $0 == "," || $0 == " " }.map(String.init)
    other.credentials = StoreCredentials(
      trustedCAs: values.nonEmptyText(prefix + "cacert"),
      certificate: values.nonEmptyText(prefix + "cert"), key: values.nonEmptyText(prefix + "key"))
    guard (other.credentials.certificate == nil) == (other.credentials.key == nil) else {
      throw CommandFailure(.badArguments, "--\(prefix)cert and --\(prefix)key must be set together")
    }
    try other.applyUserFlags(values, prefix: prefix, prompt: prompt, console)
    return other
  }

  /// Uses TLS for endpoints without a scheme, and rejects other endpoints without TLS.
  mutating func requireTLS(flag: String) throws(CommandFailure) {
    for (index, text) in endpoints.enumerated() {
      // Skip an invalid endpoint. The client reports it when it is created.
      guard let endpoint = try? StoreEndpoint(text) else { continue }
      if endpoint.isSecure ?? credentials.requiresTLS { continue }
      guard endpoint.isSecure == nil, endpoint.socketPath == nil else {
        throw CommandFailure(.badArguments, "\(text) does not use TLS, but --\(flag)=false is set")
      }
      endpoints[index] = "https://" + text
    }
  }

  private mutating func applyUserFlags(
    _ values: FlagValues, prefix: String, prompt: String, _ console: CommandConsole
  ) throws(CommandFailure) {
    guard let user = values.nonEmptyText(prefix + "user") else {
      guard values.source(of: prefix + "password") == .commandLine else { return }
      throw CommandFailure(.badArguments, "--\(prefix)password requires --\(prefix)user")
    }
    if let password = values.nonEmptyText(prefix + "password") {
      (credentials.user, credentials.password) = (user, password)
    } else if let (name, password) = user.split(atFirst: ":") {
      (credentials.user, credentials.password) = (String(name), String(password))
    } else {
      (credentials.user, credentials.password) = (user, try console.readPassword(prompt))
    }
  }

  private static func parseByteLimit(_ flag: String, _ values: FlagValues) throws(CommandFailure)
    -> Int?
  {
    let bytes = values.integer(flag)
    guard bytes >= 0 else { throw CommandFailure(.badArguments, "--\(flag) must not be negative") }
    return bytes == 0 ? nil : Int(min(bytes, Int64(Int32.max)))
  }
}
