import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Schemas

/// Server-side apply: a PATCH with the fields that a manager owns. It creates a missing object.
extension WriteRequest {
  mutating func handleApply(
    _ exchange: inout RequestState, _ aspect: ObjectPart
  ) throws(APIStatus) -> HandlerAction {
    let options = try WriteOptions(exchange, isApply: true)
    // A repeated apply by the same manager usually changes nothing, and a no-op response needs an
    // up-to-date cache. Refreshing first avoids merging twice.
    if !exchange.isFresh, aspect == .mainResource, wasApplied(by: options.fieldManager) {
      return .refresh
    }
    var configuration = try Self.parseApplyConfiguration(&exchange, options)
    let manager = FieldManager(
      name: options.fieldManager, operation: .apply, apiVersion: target.served.apiVersion,
      subresource: aspect.rawValue)
    // Check types first, because a conversion would read a wrongly typed value as zero or absent.
    if aspect == .scale || target.served.apiVersion != target.kind.apiVersion {
      try configuration.checkTypes(of: aspect.bodyKind(target))
    }
    if target.served.apiVersion != target.kind.apiVersion {
      configuration = KindVersionConverter.convertForStorage(configuration, of: target.kind)
    }
    if aspect == .scale { configuration = try Scale.applyConfiguration(configuration, target.kind) }
    let input = applyCacheInput(exchange, options, aspect)
    let cached = input.flatMap { input in
      serving.applyResults.withLock { $0.mergedObject(target.key, input, at: context.now) }
    }
    let result =
      if let cached { cached } else { try merge(configuration, by: manager, options) }
    var merged = result
    try ensureNamespace(&merged)
    try checkName(merged)
    try checkNulls(merged, aspect)
    guard let current else {
      return try createByApply(exchange, options, aspect, merged, manager)
    }
    let intent: WriteIntent =
      aspect == .scale
      ? .update(from: current, to: merged)
      : try aspect.writeIntent(from: current, to: merged, target)
    let transaction = try makeTransaction([intent], manager: manager)
    if let input, cached == nil, transaction.writes.isEmpty {
      serving.applyResults.withLock { $0.insert(result, target.key, input, now: serving.instant) }
    }
    return try commitAndRespond(exchange, transaction, isDryRun: options.isDryRun, aspect)
  }

  private func merge(
    _ configuration: JSONObject, by manager: FieldManager, _ options: WriteOptions
  ) throws(APIStatus) -> JSONObject {
    do throws(ApplyFailure) {
      return try ManagedFields.apply(
        configuration, to: current?.json, of: target.kind, by: manager,
        force: options.isForced, at: context.now)
    } catch {
      throw APIStatus(error)
    }
  }

  /// Returns nil if the result cannot be cached. That of a custom object also depends on its
  /// definition and its conversion webhook.
  private func applyCacheInput(
    _ exchange: RequestState, _ options: WriteOptions, _ aspect: ObjectPart
  ) -> ApplyResultCache.Input? {
    guard aspect == .mainResource, !target.kind.isCustom, let live = current?.value else {
      return nil
    }
    return ApplyResultCache.Input(
      live: live, body: exchange.request.body, manager: options.fieldManager,
      apiVersion: target.served.apiVersion, isForced: options.isForced)
  }

  private func wasApplied(by manager: String) -> Bool {
    current?.json.metadata.managedFields.contains {
      $0.manager == manager && $0.operation == "Apply"
    } == true
  }

  /// Rejects a null in a custom object's field that is neither nullable nor defaulted. Other writes
  /// drop such nulls while decoding the request; kube-apiserver validates them in an apply.
  private func checkNulls(_ object: JSONObject, _ aspect: ObjectPart) throws(APIStatus) {
    guard let version = target.kind.custom?.version else { return }
    let written = object.members.filter {
      !target.kind.hasStatus || ($0.name == "status") == (aspect == .status)
    }
    let value = JSONValue.object(JSONObject(distinct: written))
    guard let suffix = value.firstNull(droppedFrom: .object(version.normalized(object))) else {
      return
    }
    let error = FieldError(
      path: suffix.removingPrefix(".") ?? suffix, type: .typeInvalid, value: "\"null\"",
      detail: "must not be null; to remove the field or its last remaining entry, omit the field")
    throw APIStatus(.invalid(target.kind, name: target.name, [error]))
  }

  private mutating func createByApply(
    _ exchange: RequestState, _ options: WriteOptions, _ aspect: ObjectPart, _ object: JSONObject,
    _ manager: FieldManager
  ) throws(APIStatus) -> HandlerAction {
    guard aspect == .mainResource else {
      throw APIStatus(.notFound(target.kind, name: target.name))
    }
    let uid = object.metadata.uid
    if !uid.isEmpty {
      throw APIStatus(
        .conflict(
          target.kind, name: target.name,
          reason: "uid mismatch: the provided object specified uid \(uid), "
            + "and no existing object was found"))
    }
    try checkMayCreate(exchange)
    // A manifest that was saved from another cluster has that cluster's resourceVersion.
    var object = object
    object.metadata.resourceVersion = ""
    let transaction = try makeTransaction([createIntent(of: object, exchange)], manager: manager)
    return try commitAndRespond(
      exchange, transaction, isDryRun: options.isDryRun, .mainResource, .created)
  }

  /// Parses the body without normalizing it, because apply depends on exactly which fields it has.
  /// The body is YAML or JSON.
  private static func parseApplyConfiguration(
    _ exchange: inout RequestState, _ options: WriteOptions
  ) throws(APIStatus) -> JSONObject {
    let body = exchange.request.body
    if let first = body.array.first, first == UInt8(ascii: "{") {
      do throws(JSONError) {
        if let object = try JSONValue(
          parsing: body, options: JSONOptions(limitsCombiningMarks: true)
        ).object {
          return object
        }
      } catch {
        // The YAML parser below reports the error.
      }
    }
    let documents: [YAMLDocument]
    do throws(YAMLError) {
      documents = try YAMLDocument.documents(
        in: body, options: RequestBodyDecoder.yamlOptions(for: body))
    } catch {
      throw .badRequest(
        "error decoding YAML: yaml: line \(error.position.line): \(error.reason.text)")
    }
    guard documents.count == 1, let object = documents[0].value.object else {
      throw .badRequest(
        "error decoding YAML: json: cannot unmarshal "
          + "\((documents.first?.value ?? .null).goKind) "
          + "into Go value of type map[string]interface {}")
    }
    let repeated = DuplicateYAMLKeys(documents[0].duplicateKeys)
    switch options.fieldValidation {
    case .strict:
      if let error = repeated.error {
        throw .badRequest("error strict decoding YAML: error converting YAML to JSON: \(error)")
      }
    case .warn: exchange.warnings += repeated.lines
    case .ignore: break
    }
    return object
  }
}

extension JSONValue {
  /// Returns the path of the first null outside object metadata that `normalized` does not have.
  fileprivate func firstNull(droppedFrom normalized: JSONValue) -> String? {
    for member in object?.members ?? [] where member.name != "metadata" {
      if let normalizedValue = normalized[member.name] {
        if let rest = member.value.firstNull(droppedFrom: normalizedValue) {
          return ".\(member.name)\(rest)"
        }
      } else if member.value.isNull {
        return ".\(member.name)"
      }
    }
    for (index, (element, normalizedValue)) in zip(array ?? [], normalized.array ?? []).enumerated()
    {
      if let rest = element.firstNull(droppedFrom: normalizedValue) { return "[\(index)]\(rest)" }
    }
    return nil
  }
}

extension Scale {
  fileprivate static func applyConfiguration(
    _ scale: JSONObject, _ kind: Kind
  ) throws(APIStatus) -> JSONObject {
    let header = AnyKind.Object(scale)
    guard header.kind == Self.kind.name, header.apiVersion == Self.kind.apiVersion else {
      throw .badRequest("invalid object type: \(header.apiVersion), Kind=\(header.kind)")
    }
    let replicas = scale["spec"]?["replicas"]?.int64 ?? 0
    try checkReplicas(replicas, name: header.metadata.name)
    let meta = header.metadata.json.members.filter {
      ["name", "namespace", "resourceVersion", "uid"].contains($0.name)
    }
    var object = JSONObject([
      .init(name: "apiVersion", value: .string(kind.apiVersion)),
      .init(name: "kind", value: .string(kind.name)),
      .init(name: "metadata", value: .object(JSONObject(meta))),
    ])
    if scale["spec"]?["replicas"] != nil {
      specReplicasPath(kind).set(.number(replicas), in: &object)
    }
    return object
  }
}

extension APIStatus {
  init(_ failure: ApplyFailure) {
    switch failure {
    case .badRequest(let text): self = .badRequest(text)
    case .typeMismatch(let text): self.init(500, "", text)
    case .conflicts(let conflicts):
      self.init(409, "Conflict", failure.message, Details())
      details?.causes = conflicts.map {
        Cause(reason: "FieldManagerConflict", message: $0.message, field: $0.field)
      }
    }
  }
}
