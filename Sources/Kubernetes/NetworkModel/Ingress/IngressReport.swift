import Base
public import JSON
public import Objects

/// A node's status for the Ingresses assigned to it. Its key has no lease, because haproxy keeps
/// serving while the proxy is down.
public struct IngressReport: Equatable, Sendable {
  /// The revision up to which the node has processed all of its records.
  public var revision: Int64
  /// The reason that haproxy is not serving the records, or nil if it is.
  public var failure: String?
  /// The problems that caused parts of an `IngressRecord` to be skipped, by record name.
  public var problems: [String: [IngressProblem]] = [:]

  /// These limits keep a report well below the store's maximum value size.
  private static let recordsMax = 300
  private static let problemsMax = 3

  public init(revision: Int64) {
    self.revision = revision
  }

  public init(_ json: JSONObject) {
    revision = json["revision"]?.int64 ?? 0
    failure = json["failure"]?.string
    for member in json["faults"]?.object?.members ?? [] {
      problems[member.name] = member.value.array?.prefix(Self.problemsMax).compactMap { pair in
        let reason = pair[0]?.string.flatMap(IngressProblem.Reason.init)
        return reason.map { IngressProblem($0, pair[1]?.string ?? "") }
      }
    }
  }

  public var json: JSONObject {
    var lists = JSONObject()
    for (name, list) in problems.sorted(by: { $0.key < $1.key }).prefix(Self.recordsMax) {
      lists[name] = .array(
        list.prefix(Self.problemsMax).map { [.string($0.reason.rawValue), .string($0.message)] })
    }
    var json = JSONObject()
    json["revision"] = .number(JSONNumber(revision))
    json["failure"] = failure.map(JSONValue.string)
    // A controller manager of version 0.1.14 requires these two members.
    json["filters"] = true
    json["version"] = 3
    json["faults"] = .object(lists)
    return json
  }
}

/// A problem with an Ingress, which is reported to its owner as an Event.
public struct IngressProblem: Error, Hashable, Sendable {
  public let reason: Reason
  public let message: String
  /// Whether the cause is only that an object does not exist, which affects any ingress controller.
  public private(set) var isMissingObject = false

  public enum Reason: String, Sendable {
    case notServed = "NotServed"
    case badBackend = "BadBackend"
    case badPath = "BadPath"
    case badCertificate = "BadCertificate"
    case conflict = "Conflict"
    case portUnavailable = "PortUnavailable"
    case hostReserved = "HostReserved"
    case ignoredAnnotation = "IgnoredAnnotation"
    case overloaded = "Overloaded"
  }

  public static let passwordOverload = IngressProblem(
    .overloaded,
    "requests returned 503, because too many password checks of this namespace were waiting; "
      + "use cheaper password hashes, or allowlist-source-range")
  public static let patternOverload = IngressProblem(
    .overloaded,
    "requests failed, because the regular expressions or snippets of this namespace took too "
      + "long; use fewer or simpler ones")

  private static let messageBytesMax = 600

  public init(_ reason: Reason, _ message: String) {
    self.reason = reason
    self.message = String(decoding: message.utf8.prefix(Self.messageBytesMax), as: UTF8.self)
  }

  public init(_ reason: Reason, missing key: ObjectKey) {
    let object = "\(key.kind.name.lowercased())/\(key.name)"
    self.init(reason, "\(object) does not exist in the namespace \(key.namespace)")
    isMissingObject = true
  }
}
