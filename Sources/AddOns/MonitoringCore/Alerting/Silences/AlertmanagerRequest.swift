public import Base
public import JSON
import PromQL

/// A request to the part of Alertmanager's API v2 that lists alerts and manages silences.
///
/// Silences are Kubernetes objects, so this type only translates. A request acts for one namespace.
/// The add-on's own namespace covers the alerts and silences of all others.
public struct AlertmanagerRequest: Sendable {
  public let namespace: String
  let operation: Operation
  let parameters: [(String, String)]

  enum Operation {
    case listAlerts, listSilences
    case getSilence(id: String)
    case createSilence(JSONValue)
    case updateSilence(id: String, JSONValue)
    case expireSilence(id: String)
  }

  /// The action that completes a request for silences.
  public enum Action: Sendable {
    case respond(QueryAPI.Response)
    /// Create the object in this collection, and respond with `response(afterWriting:)`.
    case create(JSONValue, in: String)
    /// Send a merge patch to this path, and respond with `response(afterWriting:)`.
    case patch(JSONValue, at: String)
  }

  public static let pathPrefix = "/api/v2/"

  /// Returns nil if the API has no such operation. Without a namespace, the add-on's own is used.
  public init?(
    method: String, path: String, parameters: [(String, String)], body: Bytes, namespace: String?
  ) {
    let parts = path.removingPrefix(Self.pathPrefix)?.split(byte: "/").map(String.init) ?? []
    switch (method, parts.first, parts.count) {
    case ("GET", "alerts", 1): operation = .listAlerts
    case ("GET", "silences", 1): operation = .listSilences
    case ("GET", "silence", 2): operation = .getSilence(id: parts[1])
    case ("DELETE", "silence", 2): operation = .expireSilence(id: parts[1])
    case ("POST", "silences", 1):
      let posted = (try? JSONValue(parsing: body)) ?? .null
      let id = posted.stringAtPath("id")
      operation = id.isEmpty ? .createSilence(posted) : .updateSilence(id: id, posted)
    default: return nil
    }
    self.namespace = namespace ?? SourceObjectReference.privilegedNamespace
    self.parameters = parameters
  }

  /// The verb that the client must be allowed on the Silences of `namespace`.
  public var verb: String {
    switch operation {
    case .listAlerts, .listSilences, .getSilence: "list"
    case .createSilence: "create"
    case .updateSilence, .expireSilence: "patch"
    }
  }

  /// The collection that `action` needs. It is nil for a list of alerts, which `Ruler` provides.
  public var silencesPath: String? {
    if case .listAlerts = operation { return nil }
    return Silence.collectionPath(in: isClusterWide ? nil : namespace)
  }

  var isClusterWide: Bool { namespace == SourceObjectReference.privilegedNamespace }

  /// Returns the action for the request, given the objects at `silencesPath`.
  public func action(among objects: [JSONValue], now: Int64) -> Action {
    let silences = objects.compactMap { try? Silence($0) }
    let ignored = Set(SilenceIndex.applyLimit(to: silences, now: now).excess.map(\.id))
    // A silence beyond the namespace's limit takes effect only after another one is gone.
    func json(of silence: Silence) -> JSONValue {
      silence.alertmanagerJSON(in: ignored.contains(silence.id) ? .pending : silence.state(at: now))
    }
    func withSilence(_ id: String, _ body: (Silence) throws -> Action) rethrows -> Action {
      try silences.first { $0.id == id }.map(body)
        ?? .respond(Self.failure(404, "silence not found"))
    }
    do {
      switch operation {
      case .listAlerts: preconditionFailure("the ruler lists the alerts")
      case .listSilences:
        return .respond((200, Bytes(JSONValue.array(try select(silences).map(json)).text())))
      case .getSilence(let id):
        return withSilence(id) { .respond((200, Bytes(json(of: $0).text()))) }
      case .createSilence(let posted): return try creation(of: posted, beside: silences, now: now)
      case .updateSilence(let id, let posted):
        return try withSilence(id) { silence in
          let earliestStart = silence.state(at: now) == .active ? silence.startsAt : now
          let spec = try Silence.spec(posted: posted, earliestStart: earliestStart, now: now)
          return .patch(["spec": spec], at: silence.path)
        }
      case .expireSilence(let id): return withSilence(id) { Self.expiration(of: $0, now: now) }
      }
    } catch {
      return .respond(Self.failure(400, "\(error)"))
    }
  }

  public func response(afterWriting object: JSONValue) -> QueryAPI.Response {
    if case .expireSilence = operation { return (200, Bytes()) }
    let body: JSONValue = ["silenceID": .string(object.stringAtPath("metadata", "uid"))]
    return (200, Bytes(body.text()))
  }

  /// Returns an error in Alertmanager's format, which is a JSON string.
  public static func failure(_ status: Int, _ message: String) -> QueryAPI.Response {
    (status, Bytes(JSONValue.string(message).text()))
  }

  /// Reads the parameters `filter`, such as `severity=~"warning|critical"`.
  func filters() throws(JSONFieldError) -> [LabelMatcher] {
    let texts = JSONValue.array(parameters.filter { $0.0 == "filter" }.map { .string($0.1) })
    let field = JSONField(texts, path: "filter")
    var matchers: [LabelMatcher] = []
    for element in field.elements {
      matchers.append(try element.parsed(by: Self.parseFilter))
      try Silence.checkCost(of: matchers, at: field)
    }
    return matchers
  }

  private static func parseFilter(_ text: String) throws -> LabelMatcher {
    let name = String(decoding: text.utf8.prefix { !"=!".utf8.contains($0) }, as: UTF8.self)
    for relation in [LabelMatcher.Relation.matches, .matchesNot, .differs, .equals] {
      guard !name.isEmpty, let rest = text.removingPrefix(name + relation.rawValue) else {
        continue
      }
      let value = String(rest.trimmed)
      let unquoted = (try? JSONValue(parsing: Bytes(value)))?.string
      return try LabelMatcher(String(name.trimmed), relation, unquoted ?? value)
    }
    throw BadRequest("expected a matcher such as alertname=TargetDown")
  }

  /// As in Alertmanager, a filter selects the silences that have the same matcher.
  private func select(_ silences: [Silence]) throws(JSONFieldError) -> [Silence] {
    let filters = try filters()
    let selected = silences.filter { silence in
      filters.allSatisfy { filter in
        silence.matchers.contains {
          ($0.name, $0.relation, $0.value) == (filter.name, filter.relation, filter.value)
        }
      }
    }
    return selected.sorted { ($0.endsAt, $0.id) < ($1.endsAt, $1.id) }
  }

  private func creation(of posted: JSONValue, beside silences: [Silence], now: Int64) throws
    -> Action
  {
    let count = silences.count { $0.origin.namespace == namespace && $0.state(at: now) != .expired }
    guard count < SilenceIndex.countMax else {
      throw BadRequest("the namespace \(namespace) already has \(count) silences; expire some")
    }
    let spec = try Silence.spec(posted: posted, earliestStart: now, now: now)
    let object: JSONValue = [
      "apiVersion": "keelson.dev/v1", "kind": "Silence", "metadata": ["generateName": "silence-"],
      "spec": JSONMergePatch.apply(spec, to: [:]),
    ]
    return .create(object, in: Silence.collectionPath(in: namespace))
  }

  private static func expiration(of silence: Silence, now: Int64) -> Action {
    guard silence.state(at: now) != .expired else { return .respond((200, Bytes())) }
    let spec: JSONValue = [
      "startsAt": JSONValue(time: min(silence.startsAt, now)), "endsAt": JSONValue(time: now),
      "duration": .null,
    ]
    return .patch(["spec": spec], at: silence.path)
  }
}
