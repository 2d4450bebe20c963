import APIServerCore
import Base
import ClusterHistory
public import CommandKit
import ImageStoreCore
public import JSON
import KubeClientCore
public import Objects
import ReconcilerKit
public import Reconcilers
public import Registry
import Schemas

/// The input of `keelson plan`, which the command or an API server evaluates.
public struct ForecastRequest: Sendable {
  public var input = ManifestInput(files: [], namespace: "default", isNamespaceGiven: false)
  public var mode = ManifestApplyPlanner.Mode.clientSide
  public var fieldManager: String?
  /// The label selector of `--prune`, or empty.
  public var pruneSelector = ""
  public var deleted: [ObjectKey] = []

  /// The limit on simulated writes for a user who may not list all objects.
  private static let restrictedWritesMax: Int64 = 10_000

  public init() {}

  /// Evaluates the request for an administrator.
  public func evaluate(on access: DirectObjectClient, scheduling: SchedulerConfiguration)
    async throws
    -> JSONValue
  {
    let all = try await access.list(KeyCollection.registry.prefix, skipsUnreadable: true)
    return try await evaluate(on: access, all.objects, at: all.revision, scheduling) { _ in true }
  }

  /// Evaluates the request on the given API objects. The result has only objects that the user may
  /// read, and reports the writes that the user may not perform.
  func evaluate(
    on access: DirectObjectClient, _ objects: [StoredObject], at revision: Int64,
    _ scheduling: SchedulerConfiguration, allows: (AccessAttributes) -> Bool
  ) async throws -> JSONValue {
    let (view, revision) = try await access.forecastView(of: objects, at: revision)
    let registry = try await access.clusterRegistry()
    let apply = ManifestApplyPlanner(registry: registry, mode: mode, fieldManager: fieldManager)
    let reader = try await input.parseManifests { view }
    try ManifestFiles.throwIfAnyProblems(reader.problems)
    let manifests = ManifestApplyPlanner.sortedInApplyOrder(reader.manifests)
    func mayList(_ key: ObjectKey) -> Bool {
      allows(AccessAttributes("list", key.kind, in: key.namespace))
    }
    let pruned = try parseLabelSelector(pruneSelector).map {
      view.prunedObjects(matching: $0, keeping: Set(manifests.map(\.key))).filter(mayList)
    }
    var settings = ChangeForecast.Settings(registry: registry)
    settings.scheduling = scheduling
    settings.isValidImage = { (try? ImageReference($0)) != nil }
    let everything = AccessAttributes(verb: "list", .resource(.init(group: "*", plural: "*")))
    if !allows(everything) { settings.writesMax = Self.restrictedWritesMax }
    let forecast = ChangeForecast(
      of: manifests.map { .apply($0, by: apply) }
        + (deleted + (pruned ?? [])).map { .set($0, nil) }, in: view, at: revision,
      settings: settings, context: DirectObjectClient.makePlanContext(), allows: allows)
    return forecast.json
  }
}

// MARK: - The request body

extension ForecastRequest {
  public var json: JSONValue {
    [
      "files": .array(input.files.map { .strings([$0.name, Base64.encode($0.text)]) }),
      "namespace": .string(input.namespace), "isNamespaceGiven": .bool(input.isNamespaceGiven),
      "serverSide": .bool(mode != .clientSide), "force": .bool(mode == .serverSide(force: true)),
      "fieldManager": fieldManager.map(JSONValue.string) ?? .null, "prune": .string(pruneSelector),
      "delete": .array(deleted.map { .strings([$0.kind.qualifiedPlural, $0.namespace, $0.name]) }),
    ]
  }

  init(_ json: JSONValue, types: APIResourceRegistry) throws(APIStatus) {
    var files: [ManifestInput.File] = []
    for file in json.at("files").elements {
      guard let name = file[0]?.string, let text = file[1]?.string.flatMap(Base64.decode) else {
        throw .badRequest("files: expected pairs of a name and base64 text")
      }
      files.append((name, text))
    }
    input = ManifestInput(
      files: files, namespace: json["namespace"]?.string ?? "default",
      isNamespaceGiven: json["isNamespaceGiven"] == true)
    // The limit on expanded aliases applies to the whole request.
    input.yamlOptions.aliasBytesMax /= max(files.count, 1)
    mode = json["serverSide"] == true ? .serverSide(force: json["force"] == true) : .clientSide
    fieldManager = json["fieldManager"]?.string
    pruneSelector = json["prune"]?.string ?? ""
    for key in json.at("delete").elements {
      guard let kind = key[0]?.string.flatMap(types.table.resource(named:))?.kind,
        let namespace = key[1]?.string, let name = key[2]?.string
      else { throw .badRequest("delete: expected lists of a resource, a namespace and a name") }
      deleted.append(ObjectKey(kind, namespace: kind.isNamespaced ? namespace : "", name: name))
    }
  }
}

extension DirectObjectClient {
  /// Returns a view of the API objects plus the other store keys that a forecast needs. Revision 0
  /// means the current revision.
  fileprivate func forecastView(of objects: [StoredObject], at revision: Int64) async throws -> (
    view: ClusterView, revision: Int64
  ) {
    var (view, revision) = (ClusterView(objects.filter { $0.objectKey?.kind != .event }), revision)
    let nodes = Set(
      view.objects(.persistentVolume).compactMap { $0.meta.annotations["keelson.dev/node"] })
    let volumes = nodes.map { Bytes("/nodes/\($0)/desired/volumes/") }
    for prefix in [KeyCollection.allocations.prefix] + volumes {
      let found = try await list(prefix, at: revision, skipsUnreadable: true)
      for object in found.objects { _ = view.put(object) }
      revision = found.revision
    }
    return (view, revision)
  }
}

extension ChangeForecast {
  fileprivate var json: JSONValue {
    let changes = changes.map { change -> JSONValue in
      var fields: [FieldChange] = []
      if let old = change.old, let new = change.new {
        fields = FieldChange.desiredStateChanges(from: old, to: new)
      }
      return [
        "object": .string(change.key.reference), "namespace": .string(change.key.namespace),
        "action": change.old == nil ? "create" : change.new == nil ? "delete" : "update",
        "fields": .array(fields.map { $0.json(of: change.key.kind) }),
      ]
    }
    let json: JSONValue = ["changes": .array(changes), "unchanged": .number(Int64(unchangedCount))]
    return json.merging(effects)
  }
}
