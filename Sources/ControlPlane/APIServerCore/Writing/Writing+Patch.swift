import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Schemas

/// Handles PATCH: applies the patch to the object in the cache, and writes the result like a PUT.
/// The only preconditions are those in the patch.
extension WriteRequest {
  mutating func handlePatch(
    _ exchange: inout RequestState, _ aspect: ObjectPart = .mainResource
  ) throws(APIStatus) -> HandlerAction {
    try RequestBodyDecoder.checkLength(exchange.request.body)
    if BodyFormat.mediaType(in: exchange.request.fields) == PatchBody.apply {
      return try handleApply(&exchange, aspect)
    }
    let options = try WriteOptions(exchange)
    let patch = try PatchBody(exchange.request)
    if target.kind.isCustom, case .strategic = patch {
      throw BodyFormat.unsupportedMediaTypeError([
        "application/json-patch+json", "application/merge-patch+json", PatchBody.apply,
      ])
    }
    let current = try requireExistingObject()
    let base = servedObject(current, aspect)
    let type = Schema.kubernetes.type(of: aspect.bodyKind(target))
    let patched = try patch.applied(to: base, type: type)
    var desired = try normalizePatchedObject(patched, by: patch, aspect, options, &exchange)
    try ensureNamespace(&desired)
    try checkName(desired)
    let transaction = try makeTransaction(
      [aspect.writeIntent(from: current, to: desired, target)],
      manager: fieldManager(options, aspect))
    return try commitAndRespond(exchange, transaction, isDryRun: options.isDryRun, aspect)
  }

  /// Returns the object as a GET of the path would.
  private func servedObject(_ current: StoredObject, _ aspect: ObjectPart) -> JSONObject {
    var object = current.json
    object.metadata.resourceVersion = String(current.modRevision)
    return aspect.servedRepresentation(object, target)
  }

  /// Throws 422 if the patch made the object invalid.
  private func normalizePatchedObject(
    _ patched: JSONValue, by patch: PatchBody, _ aspect: ObjectPart, _ options: WriteOptions,
    _ exchange: inout RequestState
  ) throws(APIStatus) -> JSONObject {
    let (normalized, unknown) = try Self.normalizePatchedObject(
      patched, to: aspect.bodyKind(target), by: patch)
    let strictErrors = patch.strictErrors + unknown
    switch options.fieldValidation {
    case .strict where !strictErrors.isEmpty:
      throw Self.invalidPatch(
        patch.valueForErrorMessage(patched),
        "strict decoding error: \(strictErrors.joined(separator: ", "))")
    case .warn: exchange.warnings += strictErrors
    case .strict, .ignore: break
    }
    return normalized
  }

  /// Returns the object and its strict decoding errors.
  private static func normalizePatchedObject(
    _ patched: JSONValue, to kind: Kind, by patch: PatchBody
  ) throws(APIStatus) -> (JSONObject, [String]) {
    if let object = patched.object, let custom = kind.custom {
      let normalized: NormalizedObject
      do throws(UndecodableMetadataError) {
        normalized = try NormalizedObject(object, custom)
      } catch {
        throw invalidPatch(patch.valueForErrorMessage(patched), error.text)
      }
      try normalized.checkKind(is: kind)
      return (normalized.object, normalized.strictErrors)
    }
    guard var object = patched.object, let type = Schema.kubernetes.type(of: kind) else {
      throw invalidPatch(
        patch.valueForErrorMessage(patched),
        "json: cannot unmarshal \(patched.goKind) into Go value of type \(kind.name)")
    }
    // Kubernetes applies a strategic patch to the typed object, whose kind it cannot change.
    if case .strategic = patch {
      (object["apiVersion"], object["kind"]) = (.string(kind.apiVersion), .string(kind.name))
    }
    if let kindError = kindError(of: object, kind) {
      throw invalidPatch(patch.valueForErrorMessage(patched), kindError)
    }
    let normalized: NormalizedObject
    do throws(SchemaProblem) { normalized = try NormalizedObject(object, type) } catch {
      throw invalidPatch(patch.valueForErrorMessage(patched), error.kubernetesText)
    }
    let isExact = normalized.unknownFields.isEmpty
    return (normalized.object, isExact ? [] : StrictFieldChecker.errors(in: object, type: type))
  }

  private static func kindError(of object: JSONObject, _ kind: Kind) -> String? {
    let (apiVersion, name) = (AnyKind.Object(object).apiVersion, AnyKind.Object(object).kind)
    if apiVersion == kind.apiVersion, name == kind.name { return nil }
    guard let other = ResourceTable.kubernetes.resource(apiVersion: apiVersion, kind: name)?.kind
    else {
      return "no kind \"\(name)\" is registered for version \"\(apiVersion)\" "
        + "in scheme \"pkg/api/legacyscheme/scheme.go:30\""
    }
    // Kubernetes decodes the object as its stated kind before it detects the mismatch.
    if let type = Schema.kubernetes.type(of: other),
      let problem = SchemaValidator.firstDecodingProblem(in: object, type: type)
    {
      return problem.kubernetesText
    }
    return "converting (\(other.version).\(name)) to (\(kind.version).\(kind.name)): "
      + "unknown conversion"
  }

  /// Returns a 422 that names no kind, because the patched object could not be decoded.
  private static func invalidPatch(_ value: String, _ reason: String) -> APIStatus {
    let none = Kind(group: "", version: "", name: "", plural: "", isNamespaced: false)
    return APIStatus(
      .invalid(
        none, name: "", [FieldError(path: "patch", type: .invalid, value: value, detail: reason)]))
  }
}
