public import Base
import JSON
import Linux

/// What a command line or a configuration file that was written for etcd may hold beside this
/// store's own flags.
public enum EtcdOptions {
  /// Flags that tune parts which this store does not have, or switch on what it always does.
  static let moot: KeyValuePairs<String, FlagSet.Kind> = [
    "backend-batch-interval": .text, "backend-batch-limit": .text,
    "backend-bbolt-freelist-type": .text, "compaction-batch-limit": .text,
    "compaction-sleep-interval": .text, "debug": .boolean, "enable-grpc-gateway": .boolean,
    "enable-pprof": .boolean, "enable-v2": .boolean,
    "grpc-keepalive-interval": .text, "grpc-keepalive-min-time": .text,
    "grpc-keepalive-timeout": .text, "initial-election-tick-advance": .boolean, "log-format": .text,
    "log-outputs": .text, "logger": .text, "max-snapshots": .text, "max-wals": .text,
    "metrics": .text, "pre-vote": .boolean, "snapshot-catchup-entries": .text,
    "snapshot-count": .text, "strict-reconfig-check": .boolean, "warning-apply-duration": .text,
    "warning-unary-request-duration": .text,
  ]

  /// The sections of a configuration file, with the prefix that their keys have as flags.
  private static let sections = [
    "client-transport-security": "", "peer-transport-security": "peer-",
  ]
  /// etcd's sample file sets these, for features that stay off without a further key.
  private static let idleKeys = ["proxy-", "discovery-fallback", "self-signed-cert-validity"]

  /// Reads a member's options. As in etcd, `--config-file` takes the place of all other flags and
  /// of the environment, except for `--encryption-key-file`.
  ///
  /// - Throws: `FlagError` or `ConfigurationError`.
  public static func values(
    _ arguments: [String], environment: [String: String]
  ) throws -> FlagValues {
    let values = try StoreConfiguration.flags.parse(arguments, environment: environment)
    let path = values.text("config-file")
    guard !path.isEmpty else { return values }
    // etcd has no such flag, and passing over it would write secrets in the clear.
    let key = "encryption-key-file"
    let kept = values.isGiven(key) ? ["--\(key)=\(values.text(key))"] : []
    do {
      return try StoreConfiguration.flags.parse(self.arguments(in: Files.read(path)) + kept)
    } catch {
      throw ConfigurationError.file(path, reason: "\(error)")
    }
  }

  /// Returns the command line that a configuration file stands for.
  static func arguments(in text: Bytes) throws -> [String] {
    let document = try YAMLDocument.documents(in: YAMLEncoding.utf8(text)).first?.value ?? .null
    guard document == .null || document.object != nil else { throw ConfigurationError.noMapping }
    return (document.object?.members ?? []).flatMap { member -> [String] in
      guard let prefix = sections[member.name] else { return flag(member.name, member.value) }
      return (member.value.object?.members ?? []).flatMap { flag(prefix + $0.name, $0.value) }
    }
  }

  /// A value that is empty or off asks for nothing, also of a flag that this store lacks.
  private static func flag(_ name: String, _ value: JSONValue) -> [String] {
    var text = (value.array ?? [value]).map { $0.string ?? $0.text() }.joined(separator: ",")
    if ["", "null", "false", "off"].contains(text) || idleKeys.contains(where: name.hasPrefix) {
      return []
    }
    // The file has durations in nanoseconds.
    if name.hasSuffix("watch-progress-notify-interval"), value.string == nil { text += "ns" }
    if name.hasSuffix("-check-time"), value.string == nil { text += "ns" }
    return ["--\(name)=\(text)"]
  }
}
