public import Base
public import JSON
public import Objects

/// Applies the JSON patch of a mutating webhook.
public enum WebhookPatch {
  /// Returns the patched object, decoded as its kind, so without unknown fields.
  ///
  /// Throws an internal error for an invalid patch. The failure policy does not apply, because the
  /// webhook has responded.
  public static func apply(
    _ patch: Bytes, to object: JSONObject, of kind: Kind
  ) throws(AdmissionDenial) -> JSONObject {
    let document: JSONValue
    do {
      document = try JSONValue(parsing: patch, options: JSONOptions(limitsCombiningMarks: true))
    } catch {
      throw .internalError("the webhook's patch is not valid JSON: \(error)")
    }
    let result: JSONValue
    var operations: [JSONPatch.Operation] = []
    do throws(JSONPatchError) {
      // A webhook written in Go encodes an empty list of operations as null.
      if !document.isNull { operations = try JSONPatch(document).operations }
      result = try JSONPatch(operations).apply(to: .object(object))
    } catch {
      throw .internalError(errorMessage(of: error, among: operations))
    }
    return try decode(result, replacing: object, of: kind)
  }

  /// Returns a patched document as an object of its kind, without unknown fields.
  static func decode(_ result: JSONValue, replacing object: JSONObject, of kind: Kind)
    throws(AdmissionDenial) -> JSONObject
  {
    guard var patched = result.object else {
      throw .internalError(
        "json: cannot unmarshal \(result.goKind) into Go value of type \(kind.name)")
    }
    guard patched != object else { return object }
    (patched["apiVersion"], patched["kind"]) = (object["apiVersion"], object["kind"])
    // A custom object is checked against its schema later, except for its metadata.
    guard
      let type = kind.isCustom
        ? Schema.kubernetes.type("meta.v1.PartialObjectMetadata") : Schema.kubernetes.type(of: kind)
    else { return patched }
    if let problem = SchemaValidator.firstDecodingProblem(in: patched, type: type) {
      throw .internalError(problem.kubernetesText)
    }
    return kind.isCustom ? patched : type.roundTripped(SchemaValidator.pruned(patched, type: type))
  }

  private static func text(of path: JSONPointer) -> String { path.tokens.map { "/\($0)" }.joined() }

  private static func errorMessage(
    of error: JSONPatchError, among operations: [JSONPatch.Operation]
  ) -> String {
    switch error {
    case .notAnArray: return "the webhook's patch is not a list of operations"
    case .tooManyOperations(let count):
      return "the webhook's patch has \(count) operations, more than \(JSONPatch.operationsMax)"
    case .malformed(let index, let member):
      return "operation \(index) of the webhook's patch has no valid \"\(member)\""
    case .unknownOperation(_, let name): return "Unexpected kind: \(name)"
    case .failed(let index, .pathNotFound(let path)), .failed(let index, .invalidIndex(let path)):
      guard case .remove = operations[index] else {
        return "operation does not apply: doc is missing path: \"\(text(of: path))\": missing value"
      }
      return "error in remove for path: '\(text(of: path))': Unable to remove nonexistent key: "
        + "\(path.tokens.last ?? ""): missing value"
    case .failed(_, .testFailed(let path)):
      return "testing value \(text(of: path)) failed: test failed"
    case .failed(_, .movedIntoItself(let path)):
      return "\(text(of: path)) cannot be moved into itself"
    case .failed(_, .tooDeep): return "the webhook's patch nests the object too deeply"
    case .failed(_, .copyLimitExceeded): return "the webhook's patch copies too much data"
    }
  }
}
