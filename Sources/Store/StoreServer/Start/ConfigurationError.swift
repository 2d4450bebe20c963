import Base
public import StoreServerCore

/// An invalid member configuration.
public enum ConfigurationError: Error, Equatable, Sendable {
  /// An invalid compaction retention, per Go's time.ParseDuration or this store's checks.
  public enum RetentionError: Equatable, Sendable {
    case invalidDuration(String)
    case missingUnit(String)
    case unknownUnit(String, String)
    case negative(String)
    case notRevisions(String)
  }

  case invalidURL(String, MemberURLError.Reason)
  /// An element of `--initial-cluster` is not `name=url`.
  case malformedInitialCluster(String)
  case localNameMissing(String)
  case advertisedNotInCluster(name: String, advertised: [String], initialCluster: [String])
  case duplicatePeerURLs(String)
  case advertiseClientURLsRequired
  case expectedAddressToBind(String)
  case electionTooShort(electionMilliseconds: Int64, heartbeatMilliseconds: Int64)
  case electionTooLong(electionMilliseconds: Int64)
  case notPositive(flag: String)
  case negative(flag: String)
  case tooLarge(flag: String, max: Int)
  case notAFlag(String)
  case unknownClusterState(String)
  case compactionModeUndefined
  case unknownCompactionMode(String)
  case compactionRetention(RetentionError)
  /// A TLS file is set without the other files that it requires.
  case incompleteTLS(missing: String, because: String)
  case plainNodePort(String)
  case file(String, reason: String)
  case noMapping
  /// A flag, variable or key that can be neither honored nor safely ignored.
  case unusable(String, reason: String)
}

extension MemberURL {
  init(flag text: String) throws(ConfigurationError) {
    do { try self.init(parsing: text) } catch { throw .invalidURL(error.text, error.reason) }
  }

  /// Parses a comma-separated list of URLs, and sorts it by text as etcd does.
  static func parseList(_ text: String) throws(ConfigurationError) -> [MemberURL] {
    let parts = text.split(byte: ",", omittingEmptySubsequences: false).map(String.init)
    return try parts.map(MemberURL.init(flag:)).sorted()
  }
}

extension ConfigurationError: CustomStringConvertible {
  /// The error message, in etcd's wording if etcd has the same error.
  public var description: String {
    switch self {
    case .invalidURL(let text, .scheme):
      "URL scheme must be http, https, unix, or unixs: \(text)"
    case .invalidURL(let text, .socketPath):
      "URL does not specify a socket file: \(text)"
    case .invalidURL(let text, .hostAndPort):
      "URL address does not have the form \"host:port\": \(text)"
    case .invalidURL(let text, .path):
      "URL must not contain a path: \(text)"
    case .malformedInitialCluster(let text):
      "error setting up initial cluster: \"\(text)\" is not name=url"
    case .localNameMissing(let name):
      "couldn't find local name \"\(name)\" in the initial cluster configuration"
    case .advertisedNotInCluster(let name, let advertised, let initialCluster):
      "--initial-cluster must include \(name)=\(advertised.joined(separator: ",\(name)=")) "
        + "given --initial-advertise-peer-urls=\(advertised.joined(separator: ",")); "
        + "it has \(initialCluster.joined(separator: ","))"
    case .duplicatePeerURLs(let url):
      "--initial-cluster contains the peer URL \(url) twice"
    case .advertiseClientURLsRequired:
      "--advertise-client-urls is required when --listen-client-urls is set explicitly"
    case .expectedAddressToBind(let url):
      "expected IP in URL for binding (\(url))"
    case .electionTooShort(let election, let heartbeat):
      "--election-timeout[\(election)ms] should be at least as 5 times as "
        + "--heartbeat-interval[\(heartbeat)ms]"
    case .electionTooLong(let election):
      "--election-timeout[\(election)ms] is too long, and should be set less than 50000ms"
    case .notPositive(let flag):
      "--\(flag) must be greater than zero"
    case .negative(let flag):
      "--\(flag) must not be negative"
    case .tooLarge(let flag, let max):
      "--\(flag) must be at most \(max)"
    case .notAFlag(let operand):
      "'\(operand)' is not a valid flag"
    case .unknownClusterState(let state):
      "--initial-cluster-state \"\(state)\": expected \"new\" or \"existing\""
    case .compactionModeUndefined:
      "undefined auto-compaction-mode"
    case .unknownCompactionMode(let mode):
      "unknown auto-compaction-mode \"\(mode)\""
    case .compactionRetention(let fault):
      "error parsing CompactionRetention: \(fault)"
    case .incompleteTLS(let missing, let because):
      "--\(missing) is required because \(because)"
    case .plainNodePort(let url):
      "--listen-node-urls \(url): expected https, because nodes authenticate with certificates"
    case .file(let path, let reason):
      "--config-file \(path): \(reason)"
    case .unusable(let setting, let reason):
      "\(setting): \(reason)"
    case .noMapping:
      "expected one YAML document that maps flag names to values"
    }
  }
}

extension ConfigurationError.RetentionError: CustomStringConvertible {
  /// The error message, in Go's wording if Go has the same error.
  public var description: String {
    switch self {
    case .invalidDuration(let text): "time: invalid duration \"\(text)\""
    case .missingUnit(let text): "time: missing unit in duration \"\(text)\""
    case .unknownUnit(let unit, let text):
      "time: unknown unit \"\(unit)\" in duration \"\(text)\""
    case .negative(let text): "\"\(text)\" is negative"
    case .notRevisions(let text): "\"\(text)\" is not a valid number of revisions"
    }
  }
}
