import Base
import JSON
import Linux

/// Handles the etcd flags and configuration file keys that this store accepts in addition to its
/// own.
public enum EtcdOptions {
  /// Ignored flags, which tune features that this store lacks or always enables.
  static let ignoredFlags: KeyValuePairs<String, FlagSet.Kind> = [
    "backend-batch-interval": .text, "backend-batch-limit": .text,
    "backend-bbolt-freelist-type": .text, "compaction-batch-limit": .text,
    "compaction-sleep-interval": .text, "enable-pprof": .boolean, "enable-v2": .boolean,
    "grpc-keepalive-min-time": .text, "initial-election-tick-advance": .boolean,
    "logger": .text, "max-snapshots": .text, "max-wals": .text,
    "metrics": .text, "pre-vote": .boolean, "snapshot-catchup-entries": .text,
    "snapshot-count": .text, "strict-reconfig-check": .boolean,
    "warning-unary-request-duration": .text,
  ]

  /// The sections of a configuration file, with the prefix that their keys have as flags.
  private static let sections = [
    "client-transport-security": "", "peer-transport-security": "peer-",
    "socket-options": "socket-",
  ]
  /// The prefixes of ignored keys. etcd's sample configuration file sets these keys, but they have
  /// no effect unless another key enables their feature.
  private static let ignoredKeyPrefixes = ["proxy-", "discovery-fallback"]

  /// The keys in `sections` whose corresponding flag has a different name.
  private static let renamedKeys = [
    "crl-file": "client-crl-file", "allowed-hostname": "client-cert-allowed-hostname",
    "peer-allowed-hostname": "peer-cert-allowed-hostname",
    "peer-allowed-cn": "peer-cert-allowed-cn",
  ]

  /// Reads a member's configuration. As in etcd, `--config-file` replaces other flags and the
  /// environment, except for the settings that restrict access or encrypt data.
  ///
  /// - Throws: `FlagError` or `ConfigurationError`.
  public static func parseConfiguration(
    _ arguments: [String], environment: [String: String]
  ) throws -> StoreConfiguration {
    let given = try StoreConfiguration.flags.parse(arguments, environment: environment)
    let path = given.text("config-file")
    var configuration = try StoreConfiguration(
      path.isEmpty ? given : readFlagValues(in: path, and: given))
    let honored = AccessOptions.allFlags + ["config-file", "encryption-key-file"]
    for flag in StoreConfiguration.flags.flags.map(\.name)
    where !path.isEmpty && given.isGiven(flag) && !honored.contains(flag) {
      let setting = AccessOptions(values: given).flagNameAsGiven(flag)
      configuration.warnings.append("\(setting) is ignored because --config-file is set")
    }
    configuration.warnings += EtcdEnvironmentCheck.unknownVariableWarnings(environment)
    return configuration
  }

  private static func readFlagValues(in path: String, and given: FlagValues) throws -> FlagValues {
    do {
      var arguments = try self.commandLineArguments(in: Files.read(path))
      let file = AccessOptions(values: try StoreConfiguration.flags.parse(arguments))
      let outside = AccessOptions(values: given)
      for flag in AccessOptions.allFlags where outside.isSet(flag) {
        guard !file.isSet(flag) || file.flagValue(flag).hasSameBytes(of: outside.flagValue(flag))
        else {
          throw ConfigurationError.unusable(
            outside.flagNameAsGiven(flag),
            reason: "the configuration file sets a different value; remove one of the two settings")
        }
        arguments.append("--\(flag)=\(outside.flagValue(flag))")
      }
      let key = "encryption-key-file"
      if given.isGiven(key) { arguments.append("--\(key)=\(given.text(key))") }
      return try StoreConfiguration.flags.parse(arguments)
    } catch {
      throw ConfigurationError.file(path, reason: "\(error)")
    }
  }

  static func commandLineArguments(in text: Bytes) throws -> [String] {
    let documents = try YAMLDocument.documents(in: YAMLEncoding.convertToUTF8(text)).map(\.value)
      .filter { $0 != .null }
    guard let document = documents.first else { return [] }
    guard documents.count == 1, let object = document.object else {
      throw ConfigurationError.noMapping
    }
    return try object.members.flatMap { member -> [String] in
      guard let prefix = sections[member.name] else {
        return argumentsForKey(member.name, member.value)
      }
      guard member.value == .null || member.value.object != nil else {
        throw ConfigurationError.unusable(member.name, reason: "expected a mapping")
      }
      return (member.value.object?.members ?? []).flatMap { entry -> [String] in
        let name = prefix + entry.name
        return argumentsForKey(renamedKeys[name] ?? name, entry.value)
      }
    }
  }

  /// Converts one key to a flag. An empty value is skipped, and so is `false` or `off` for a key
  /// that is not a boolean flag, even an unknown one.
  private static func argumentsForKey(_ name: String, _ value: JSONValue) -> [String] {
    let text = (value.array ?? [value]).map { $0.string ?? $0.text() }.joined(separator: ",")
    let kind = StoreConfiguration.flags.flags.first { $0.name == name }?.kind
    if ["false", "off"].contains(text) { return kind == .boolean ? ["--\(name)=false"] : [] }
    if ["", "null"].contains(text) || ignoredKeyPrefixes.contains(where: name.hasPrefix) {
      return []
    }
    if name == "self-signed-cert-validity", text == "0" { return [] }
    // In the configuration file, numeric durations are in nanoseconds.
    return ["--\(name)=\(text)\(kind == .duration && value.string == nil ? "ns" : "")"]
  }
}
