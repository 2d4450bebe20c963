import Base
import HTTP
import JSON
import Objects

/// A JSON patch, merge patch or strategic merge patch, parsed from a request body.
enum PatchBody: Equatable, Sendable {
  case json(JSONPatch, strictErrors: [String])
  case merge(JSONObject, strictErrors: [String])
  case strategic(JSONObject, strictErrors: [String])

  static let apply = "application/apply-patch+yaml"

  init(_ request: APIRequest) throws(APIStatus) {
    switch BodyFormat.mediaType(in: request.fields) {
    case "application/json-patch+json":
      self = .json(
        try Self.parseJSONPatch(request.body),
        strictErrors: StrictFieldChecker.errors(in: request.body, as: .patch))
    case "application/merge-patch+json":
      let (patch, strictErrors) = try Self.parseObject(request.body, "error decoding patch: ")
      self = .merge(patch, strictErrors: strictErrors)
    case "application/strategic-merge-patch+json":
      let (patch, strictErrors) = try Self.parseObject(request.body, "")
      self = .strategic(patch, strictErrors: strictErrors)
    default: throw Self.unsupported
    }
  }

  /// The error that kube-apiserver's router returns before a handler runs.
  private static let unsupported = APIStatus(
    415, "UnsupportedMediaType", "415: Unsupported Media Type", APIStatus.Details())

  private static func parseJSONPatch(_ body: Bytes) throws(APIStatus) -> JSONPatch {
    var duplicates: [String] = []
    let document: JSONValue
    do throws(JSONError) {
      document = try JSONValue(parsing: body, duplicates: &duplicates)
    } catch {
      throw .badRequest("error decoding patch: \(error.goMessage(in: body))")
    }
    do throws(JSONPatchError) {
      return try JSONPatch(document)
    } catch {
      switch error {
      case .notAnArray:
        throw .badRequest(
          "error decoding patch: json: cannot unmarshal \(document.goKind) "
            + "into Go value of type []handlers.jsonPatchOp")
      case .tooManyOperations(let count):
        throw APIStatus(
          413, "RequestEntityTooLarge",
          "Request entity too large: The allowed maximum operations in a JSON patch is "
            + "\(JSONPatch.operationsMax), got \(count)")
      case .malformed, .unknownOperation, .failed: throw cannotApply
      }
    }
  }

  private static func parseObject(
    _ body: Bytes, _ prefix: String
  ) throws(APIStatus) -> (JSONObject, strictErrors: [String]) {
    let value: JSONValue
    var duplicates: [String] = []
    do throws(JSONError) {
      value = try JSONValue(parsing: body, duplicates: &duplicates)
    } catch {
      throw .badRequest(prefix + error.goMessage(in: body))
    }
    guard let object = value.object else {
      throw .badRequest(
        "\(prefix)json: cannot unmarshal \(value.goKind) "
          + "into Go value of type map[string]interface {}")
    }
    return (object, duplicates.isEmpty ? [] : StrictFieldChecker.errors(in: body, as: .free))
  }

  /// The error for a JSON patch that cannot be applied. It gives no reason.
  private static let cannotApply = APIStatus(
    422, "Invalid", "the server rejected our request due to an error in our request",
    APIStatus.Details())

  // MARK: - Applying

  /// Returns the patched object, which may be any JSON value.
  func applied(
    to object: JSONObject, type: TypeSchema?
  ) throws(APIStatus) -> JSONValue {
    switch self {
    case .json(let patch, _):
      do throws(JSONPatchError) {
        return try patch.apply(to: .object(object))
      } catch {
        switch error {
        case .failed(let index, .tooDeep):
          throw .badRequest(
            "JSON patch operation \(index) would make the object exceed the maximum nesting depth")
        case .failed(let index, .copyLimitExceeded):
          throw APIStatus(
            413, "RequestEntityTooLarge",
            "Request entity too large: the JSON patch copies or moves too much data "
              + "at operation \(index)"
          )
        default: throw Self.cannotApply
        }
      }
    case .merge(let patch, _): return .object(JSONMergePatch.apply(patch, to: object))
    case .strategic(let patch, _):
      do throws(StrategicMergeError) {
        return .object(try StrategicMerge.apply(patch, to: object, type: type))
      } catch {
        throw Self.status(of: error)
      }
    }
  }

  /// Maps errors like apiserver's interpretStrategicMergePatchError, which returns 500 for unknown
  /// errors.
  private static func status(of error: StrategicMergeError) -> APIStatus {
    switch error {
    case .retainKeysMalformed, .elementOrderMalformed, .deletionsMalformed, .repeatedMergeKey:
      .badRequest("\(error)")
    case .unknownDirective, .noMergeKey, .listWithoutMergeKey, .mixedList, .elementOrderDiffers:
      APIStatus(500, "", "\(error)")
    }
  }

  var strictErrors: [String] {
    switch self {
    case .json(_, let strictErrors), .merge(_, let strictErrors), .strategic(_, let strictErrors):
      strictErrors
    }
  }

  /// Returns the value that an error about the patched object quotes (patcher.applyJSPatch,
  /// strategicPatchObject).
  func valueForErrorMessage(_ patched: JSONValue) -> String {
    switch self {
    case .json, .merge: "\"\(patched.sorted.text())\""
    case .strategic(let patch, _): "\"\(JSONValue.object(patch).goText)\""
    }
  }
}
