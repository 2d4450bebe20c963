import Base
import CLICore
import ClusterCore
import CommandKit
import Daemons
import HTTP
import JSON
import KubeClient
import KubeClientCore
import Linux
import Objects
import ReconcilerKit
import Reconcilers
import Registry
import Transport

/// The operations of the object commands, as requests to an API server.
///
/// A response with an error status is thrown as `WriteRejection.denied`.
struct ObjectClient: Sendable {
  let api: APIClient
  let namespace: String
  /// The cluster's store, if the user may read it. `why`, `plan` and `net check` then need no help
  /// from the API server.
  let store: DirectObjectClient?
  /// The cluster's directory, if it is on this host and the user is its administrator.
  let directory: ClusterDirectory?
  /// Whether `api` is connected to an `InProcessAPIServer`.
  var bypassesAPIServer = false

  /// The timeout is long, because the server may wait for admission webhooks, or predict a rollout.
  private static let timeout = Duration.seconds(120)

  func customResourceDefinitions() async throws -> ClusterView {
    let kind = Kind.customResourceDefinition
    do {
      return ClusterView(try await objects(kind, in: nil))
    } catch let rejection as WriteRejection where rejection.code == 403 {
      let items = try await sendKeelsonOnlyRequest("GET", "/page/api/definitions").at("items")
        .elements
      return ClusterView(items.map { Self.makeStoredObject($0, kind) })
    }
  }

  func object(_ key: ObjectKey) async throws -> StoredObject? { try await read(key).object }

  /// Returns false if the object exists, or if the user may not know.
  func isMissing(_ key: ObjectKey) async throws -> Bool {
    do { return try await object(key) == nil } catch is WriteRejection { return false }
  }

  func objects(_ kind: Kind, in namespace: String?) async throws -> [StoredObject] {
    try await list(kind, in: namespace).objects
  }

  /// Returns the object, if it exists, and its revision.
  func read(_ key: ObjectKey) async throws -> (object: StoredObject?, revision: Int64) {
    do {
      let object = Self.makeStoredObject(try await send("GET", Self.path(key)).json, key.kind)
      return (object, object.modRevision)
    } catch let rejection as WriteRejection where rejection.code == 404 {
      return (nil, 0)
    }
  }

  /// A nil namespace means all namespaces.
  func list(_ kind: Kind, in namespace: String?) async throws -> (
    objects: [StoredObject], revision: Int64
  ) {
    let path = try Self.path(kind, in: namespace) + "?limit=500&continue="
    var (objects, token) = ([StoredObject](), "")
    while true {
      let page = try await send("GET", path + PercentEncoding.encoded(token)).json
      objects += page.at("items").elements.map { Self.makeStoredObject($0, kind) }
      token = page.at("metadata", "continue").string ?? ""
      if token.isEmpty { return (objects, Self.revision(of: page)) }
    }
  }

  /// Calls `onChange` with each object that changes or is deleted after the revision.
  func watch(
    _ kind: Kind, in namespace: String?, after revision: Int64, onChange: (StoredObject) -> Void
  ) async throws {
    var revision = revision
    for await change in api.watchCollection(try Self.path(kind, in: namespace)) {
      var changed: [JSONValue] = []
      switch change {
      case .listed(let objects): changed = objects.filter { Self.revision(of: $0) > revision }
      case .changed(let object), .removed(let object): changed = [object]
      case .interrupted(let failure): if failure.isPermanent { throw failure }
      }
      for object in changed {
        revision = max(revision, Self.revision(of: object))
        onChange(Self.makeStoredObject(object, kind))
      }
    }
  }

  /// Requests the deletion. Returns the object's UID, or nil if the object does not exist.
  func delete(_ key: ObjectKey, options: DeleteOptions) async throws -> String? {
    var body = JSONObject()
    body["gracePeriodSeconds"] = options.gracePeriodSeconds.map { .number($0) }
    body["propagationPolicy"] = options.propagation.map { .string($0.rawValue) }
    do {
      let (json, warnings) = try await send("DELETE", Self.path(key), .object(body))
      for warning in warnings { printError("Warning: \(warning)") }
      return json.at("details", "uid").string ?? json.uid
    } catch let rejection as WriteRejection where rejection.code == 404 {
      return nil
    }
  }

  /// Returns the output of `keelson why`.
  func diagnose(_ object: StoredObject, schedulerFile: String? = nil) async throws
    -> ObjectDiagnosis
  {
    if let (store, scheduling) = try localScheduler(configuredBy: schedulerFile) {
      let explanation = try await store.explainStatus(of: object, scheduling: scheduling)
      return ObjectDiagnosis(
        sentence: explanation.sentence, details: explanation.details,
        hasCause: explanation.chain.count > 1 || explanation.suggestion != nil)
    }
    let query = [
      "resource": object.objectKey?.kind.qualifiedPlural ?? "", "namespace": object.meta.namespace,
      "name": object.meta.name,
    ].sorted(by: <).map { "\($0)=\(PercentEncoding.encoded($1))" }.joined(separator: "&")
    let json = try await sendKeelsonOnlyRequest("GET", "/page/api/why?\(query)")
    return ObjectDiagnosis(
      sentence: json.memberText("sentence"), details: json.memberText("details"),
      hasCause: json.stringArrayMember("chain").count > 1 || !json.memberText("remedy").isEmpty)
  }

  /// Returns the output of `keelson plan -o json`.
  func plan(_ request: ForecastRequest, schedulerFile: String?) async throws -> JSONValue {
    guard let (store, scheduling) = try localScheduler(configuredBy: schedulerFile) else {
      return try await sendKeelsonOnlyRequest("POST", "/page/api/plan", request.json)
    }
    return try await request.evaluate(on: store, scheduling: scheduling)
  }

  /// Returns what this process needs to run the scheduler, or nil if the API server must run it.
  private func localScheduler(configuredBy file: String?) throws -> (
    store: DirectObjectClient, configuration: SchedulerConfiguration
  )? {
    guard let store else {
      if file == nil { return nil }
      throw InvalidFlagError("--scheduler-config works only on a control plane host's store")
    }
    let file = file ?? directory.flatMap { Files.exists($0.schedulerFile) ? $0.schedulerFile : nil }
    return (store, try file.map { try SchedulerConfiguration(file: $0) } ?? .init())
  }

  // MARK: - Requests

  /// Returns the body and the warnings of a successful response.
  func send(
    _ method: Bytes, _ path: String, _ body: JSONValue? = .none,
    as type: String = "application/json"
  ) async throws -> (json: JSONValue, warnings: [String]) {
    let response = try await api.send(
      method, path, contentType: body.map { _ in type }, body: Bytes(body?.text() ?? ""),
      timeout: Self.timeout)
    if case let code = Int(response.status.rawValue), code >= 400 {
      // The body is plain text for a path that is not served, such as that of a deleted CRD.
      let message = APIFailure(status: code, body: response.body).description
      let status = (try? JSONValue(parsing: response.body)) ?? ["message": .string(message)]
      throw WriteRejection.denied(
        AdmissionDenial(status: status.merging(["code": .number(Int64(code))])))
    }
    // Each field has the form `299 - "text"` (RFC 7234, section 5.5).
    let warnings = response.fields.filter { $0.name == "warning" }.compactMap {
      try? JSONValue(parsing: $0.value.dropFirst("299 - ".count)).string
    }
    return (try JSONValue(response: response.body, status: Int(response.status.rawValue)), warnings)
  }

  /// Sends a request to an endpoint that Kubernetes does not have.
  private func sendKeelsonOnlyRequest(_ method: Bytes, _ path: String, _ body: JSONValue? = .none)
    async throws -> JSONValue
  {
    do {
      return try await send(method, path, body).json
    } catch WriteRejection.denied(let denial)
      where denial.code == 404 && denial.details?["name"] == nil
    {
      throw ObjectCommandError(
        "error: the API server at \(api.context.server.authority) does not support this "
          + "command; use kubectl")
    }
  }

  /// A nil or empty namespace means the whole cluster.
  static func path(_ kind: Kind, in namespace: String?) throws -> String {
    let scope = try namespace.flatMap {
      $0.isEmpty ? nil : "/namespaces/\(try validatedPathSegment($0))"
    }
    return "\(APIObjectReference.pathPrefix(of: kind.apiVersion))\(scope ?? "")/\(kind.plural)"
  }

  static func path(_ key: ObjectKey) throws -> String {
    try "\(path(key.kind, in: key.namespace))/\(validatedPathSegment(key.name))"
  }

  /// Rejects a name that would address something else. An empty one would delete a collection.
  private static func validatedPathSegment(_ name: String) throws -> String {
    guard !["", ".", ".."].contains(name), !name.contains(byte: "/") else {
      throw ObjectCommandError("error: invalid name \(GoStringFormatting.quoted(name))")
    }
    return PercentEncoding.encoded(name)
  }

  static func makeStoredObject(_ json: JSONValue, _ kind: Kind) -> StoredObject {
    StoredObject(
      key: .object(ObjectKey(kind, namespace: json.namespace, name: json.name)),
      json: json.object ?? JSONObject(), createRevision: 0, modRevision: revision(of: json))
  }

  private static func revision(of json: JSONValue) -> Int64 {
    json.at("metadata", "resourceVersion").string.flatMap { Int64($0) } ?? 0
  }
}

/// The explanation of an object's state.
struct ObjectDiagnosis {
  let sentence: String
  /// The scheduler's result for each node.
  let details: String
  /// Whether the explanation names the cause of a problem.
  let hasCause: Bool
}
