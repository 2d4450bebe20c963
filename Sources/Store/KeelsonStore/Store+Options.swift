package import Base
import Linux
import StoreClient
package import StoreCommands

extension Store.Options {
  /// Fills in the unset options by the rules of `keelson store`.
  func resolvedConfiguration() throws(Store.Failure) -> ClientConfiguration {
    var flags = FlagSet(storeClient: "")
    flags.declareConnectionFlags()
    let settings = [
      ("endpoints", endpoints.isEmpty ? nil : endpoints.joined(separator: ",")),
      ("cacert", caFile), ("cert", certificateFile), ("key", keyFile), ("user", user),
      ("password", password), ("command-timeout", requestTimeout?.goText),
    ]
    do {
      let arguments = settings.compactMap { name, value in value.map { "--\(name)=\($0)" } }
      return try flags.parse(arguments, environment: flags.connectionVariables)
        .clientConfiguration()
    } catch {
      throw Store.Failure(.invalidOptions, (error as? CommandFailure)?.message ?? "\(error)")
    }
  }
}

extension FlagSet {
  /// Creates the flags of a command that reads the same variables as `keelson store`.
  package init(storeClient command: String, operands: String = "") {
    self.init(command: command, operands: operands, environmentPrefixes: ["KEELSON_", "ETCDCTL_"])
  }

  package mutating func declareConnectionFlags() {
    ClientConfiguration.declareFlags(&self)
    declare(
      "user", .text, help: "user name for authentication to the store, as NAME or NAME:PASSWORD")
    declare("password", .text, help: "password for --user")
  }

  /// The environment variables that configure the connection. No other flag has a variable.
  package var connectionVariables: [String: String] {
    var variables: [String: String] = [:]
    for flag in ClientConfiguration.environmentFlags + ["user", "password"] {
      for name in environmentNames(of: flag) { variables[name] = Machine.environmentValue(name) }
    }
    return variables
  }
}

extension FlagValues {
  /// Returns the settings of `declareConnectionFlags`. A service has no terminal, so a missing
  /// password is an error and not a prompt.
  package func clientConfiguration() throws(CommandFailure) -> ClientConfiguration {
    var configuration = try ClientConfiguration(self)
    if !boolean("insecure-transport") {
      configuration.endpoints = configuration.endpoints.map {
        $0.hasPrefix(bytes: "https://") ? $0 : "https://" + $0
      }
    }
    var (user, password) = (nonEmptyText("user"), nonEmptyText("password"))
    if password == nil, let parts = user?.split(atFirst: ":") {
      (user, password) = (String(parts.before), String(parts.after))
    }
    guard (user == nil) == (password == nil) else {
      throw CommandFailure(.badArguments, "a user and a password must be given together")
    }
    (configuration.credentials.user, configuration.credentials.password) = (user, password)
    return configuration
  }
}
