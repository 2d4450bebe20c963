public import Base
public import EtcdAPI
import HTTP
public import JSON

/// A custom reconciler as the store shows it. With `--every-host`, each host has its own.
public struct ReconcilerState: Equatable, Sendable {
  /// The actual prefix that all hosts share.
  public let name: String
  /// Empty unless every host runs the program.
  public let host: String
  /// Nil if the key that records the desired prefix is missing or malformed.
  public let keys: ReconcilerPrefixes?
  /// The host name and process ID of each running replica, the leader first.
  public let replicas: [String]
  /// Nil until a leader has published one.
  public let report: ReconcilerReport?
  /// Why no replica runs until the user acts, including what to do.
  public let stopReason: String?
  /// The prefix of the keys that this value was read from.
  public let statePrefix: String

  public enum Phase: String, Sendable {
    case running
    /// It has made a single pass (`--once`).
    case finished
    case notRunning = "not running"
    /// A safeguard has stopped it.
    case stopped
  }

  public var phase: Phase {
    if stopReason != nil { return .stopped }
    if !replicas.isEmpty { return .running }
    return report?.isFinished == true ? .finished : .notRunning
  }

  /// The prefix that this host writes.
  public var actual: String { host.isEmpty ? name : "\(name)\(host)/" }

  /// Describes the keys that fail or are skipped, or is nil if there are none.
  public var failureSummary: String? {
    guard let report else { return nil }
    func describe(_ verb: String, _ count: Int, _ example: (key: String, text: String)?) -> String?
    {
      let details = example.map { " (\(GoStringFormatting.quoted($0.key)): \($0.text))" } ?? ""
      return count == 0 ? nil : "\(verb) \(count) \(count == 1 ? "key" : "keys")" + details
    }
    let parts = [
      describe("fails on", report.failingKeys, report.failures.first.map { ($0.key, $0.error) }),
      describe("skips", report.skippedKeys, report.skips.first.map { ($0.key, $0.reason) }),
    ].compactMap(\.self)
    return parts.isEmpty ? nil : parts.joined(separator: ", and ")
  }

  public var json: JSONObject {
    var object = JSONObject()
    object["name"] = .string(name)
    object["host"] = .string(host)
    object["watches"] = .array(keys.map { [.string($0.desired.text)] } ?? [])
    object["writes"] = [.string(actual)]
    object["state"] = .string(phase.rawValue)
    object["replicas"] = .array(replicas.map { .string($0) })
    object["report"] = report.map { .object($0.fields) } ?? .null
    object["stopReason"] = stopReason.map { .string($0) } ?? .null
    return object
  }
}

extension ReconcilerState {
  /// The parts of a key under `/reconcilers/`.
  private struct Location {
    let encodedName: String
    let host: String
    /// The rest of the key, such as `report` or `election/LEASE`.
    let path: Bytes

    init?(_ key: Bytes) {
      func splitFirst(_ path: Bytes) -> (String, Bytes)? {
        path.firstOffset { $0 == UInt8(ascii: "/") }.map {
          (path.prefix($0).text, path.dropFirst($0 + 1))
        }
      }
      guard let (name, rest) = splitFirst(key.dropFirst(ReconcilerPrefixes.root.count)) else {
        return nil
      }
      encodedName = name
      let ofHost = rest.hasPrefix("hosts/") ? splitFirst(rest.dropFirst("hosts/".utf8.count)) : nil
      (host, path) = ofHost ?? ("", rest)
    }
  }

  /// If `key` is a status key, returns the end of its reconciler's status keys. A list skips them,
  /// because they are many, and contain desired values.
  public static func endOfStatusKeys(containing key: Bytes) -> Bytes? {
    guard let path = Location(key)?.path, path.hasPrefix("keys/") else { return nil }
    return KeyRanges.end(ofPrefix: key.prefix(key.count - path.count + "keys/".utf8.count))
  }

  /// Returns the reconcilers that own the keys, ordered by name and host.
  public static func list(_ entries: [KeyValue]) -> [ReconcilerState] {
    var owners: [String: [String: [Bytes: KeyValue]]] = [:]
    for entry in entries {
      guard let location = Location(entry.key) else { continue }
      owners[location.encodedName, default: [:]][location.host, default: [:]][location.path] = entry
    }
    return owners.flatMap { encodedName, hosts in
      hosts.compactMap { host, own in
        ReconcilerState(encodedName, host: host, own: own, shared: hosts[""] ?? [:])
      }
    }.sorted { ($0.name, $0.host) < ($1.name, $1.host) }
  }

  /// The keys of the host and those of all hosts are indexed by their paths.
  private init?(
    _ encodedName: String, host: String, own: [Bytes: KeyValue], shared: [Bytes: KeyValue]
  ) {
    guard let name = PercentEncoding.decoded(Array(encodedName.utf8)[...], plusIsSpace: false)
    else { return nil }
    let binding = shared["desired"]?.value.text.split(byte: "\0").map(String.init) ?? []
    // The keys that all hosts share are not a reconciler of their own.
    if host.isEmpty, binding.dropFirst().contains("--every-host") { return nil }
    (self.name, self.host) = (name, host)
    statePrefix = "/reconcilers/\(encodedName)/" + (host.isEmpty ? "" : "hosts/\(host)/")
    keys = try? ReconcilerPrefixes(
      desired: binding.first ?? "", actual: name, isBatch: binding.dropFirst().contains("--batch"),
      host: host.isEmpty ? nil : host)
    replicas = own.filter { $0.key.hasPrefix("election/") }.map(\.value)
      .sorted { $0.createRevision < $1.createRevision }.map(\.value.text)
    report = own["report"].map { ReconcilerReport($0.value) }
    let suspension = shared["suspended"].map {
      PrefixReconciler.FatalFailure.suspended(reason: $0.value.text, key: $0.key).description
    }
    stopReason = suspension ?? (replicas.isEmpty ? report?.stopReason : nil)
  }
}
