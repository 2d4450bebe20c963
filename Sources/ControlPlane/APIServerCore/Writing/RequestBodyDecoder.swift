import Base
import HTTP
import JSON
import Objects
import Schemas

/// Decodes the object in a request body like Kubernetes' decoders. An undecodable body is a 400
/// with Go's message. Unknown fields are dropped, reported as warnings, or rejected.
struct RequestBodyDecoder {
  static let bytesMax = 3 << 20

  /// The kind and version that the path serves, which the body must match.
  let kind: Kind
  let validation: WriteOptions.FieldValidation
  /// Whether the body is an options object, which exists in every group and has no resource.
  var isOptions = false

  private struct DuplicateFields {
    var hasDuplicateMember = false
    var repeatedKeys = DuplicateYAMLKeys([])
  }

  /// The decoded object, without unknown fields and nulls.
  struct DecodedObject: Equatable, Sendable {
    var object: JSONObject
    var warnings: [String] = []
  }

  static func checkLength(_ body: Bytes) throws(APIStatus) {
    guard body.count > bytesMax else { return }
    throw APIStatus(
      413, "RequestEntityTooLarge", "Request entity too large: limit is \(bytesMax)")
  }

  /// Options that apply `bytesMax` to the body with its aliases expanded.
  static func yamlOptions(for body: Bytes) -> YAMLOptions {
    var options = YAMLOptions()
    options.aliasBytesMax = bytesMax - body.count
    return options
  }

  func decode(_ request: APIRequest) throws(APIStatus) -> DecodedObject {
    try Self.checkLength(request.body)
    var found = DuplicateFields()
    var object: JSONObject
    let format = try BodyFormat(of: request.fields)
    switch format {
    case .json: object = try decodeJSON(request.body, &found)
    case .yaml: object = try decodeYAML(request.body, &found)
    case .protobuf where kind.isCustom:
      throw BodyFormat.unsupportedMediaTypeError([BodyFormat.json, .yaml].map(\.rawValue))
    case .protobuf: object = try decodeProtobuf(request.body)
    }
    if let custom = kind.custom {
      return try validateCustomObject(
        object, as: custom, found, request.body, isJSON: format == .json)
    }
    try setTypeMeta(of: &object)
    return try validateBuiltInObject(object, found, text: format == .json ? request.body : nil)
  }

  // MARK: - Formats

  private func decodeJSON(
    _ body: Bytes, _ found: inout DuplicateFields
  ) throws(APIStatus) -> JSONObject {
    var duplicates: [String] = []
    let value: JSONValue
    do throws(JSONError) {
      value = try JSONValue(parsing: body, duplicates: &duplicates)
    } catch {
      throw unrecognizedObjectError(
        "couldn't get version/kind; json parse error: \(error.goMessage(in: body))", body)
    }
    found.hasDuplicateMember = !duplicates.isEmpty
    return try self.requireObject(value, body)
  }

  private func decodeYAML(
    _ body: Bytes, _ found: inout DuplicateFields
  ) throws(APIStatus) -> JSONObject {
    let documents: [YAMLDocument]
    do throws(YAMLError) {
      documents = try YAMLDocument.documents(in: body, options: Self.yamlOptions(for: body))
    } catch {
      throw unrecognizedObjectError("yaml: line \(error.position.line): \(error.reason.text)", body)
    }
    guard documents.count <= 1 else {
      throw unrecognizedObjectError("yaml: expected one document, found \(documents.count)", body)
    }
    found.repeatedKeys = DuplicateYAMLKeys(documents.first?.duplicateKeys ?? [])
    return try requireObject(documents.first?.value ?? .null, body)
  }

  private func requireObject(_ value: JSONValue, _ body: Bytes) throws(APIStatus) -> JSONObject {
    if case .object(let object) = value { return object }
    throw unrecognizedObjectError(
      "couldn't get version/kind; json parse error: json: cannot unmarshal \(value.goKind) "
        + #"into Go value of type struct { APIVersion string "json:\"apiVersion,omitempty\""; "#
        + #"Kind string "json:\"kind,omitempty\"" }"#, body)
  }

  // MARK: - Type

  /// Puts `apiVersion` and `kind` first. Missing values default to those of the path.
  private func setTypeMeta(of object: inout JSONObject) throws(APIStatus) {
    let (apiVersion, name) = (AnyKind.Object(object).apiVersion, AnyKind.Object(object).kind)
    if apiVersion == kind.apiVersion, name == kind.name { return }
    let specified = (
      apiVersion.isEmpty ? kind.apiVersion : apiVersion, name.isEmpty ? kind.name : name
    )
    if isOptions {
      guard specified.1 == kind.name else { throw unregisteredKindError(specified.0, specified.1) }
    } else if specified != (kind.apiVersion, kind.name) {
      throw kindMismatchError(specified.0, specified.1)
    }
    var members = [
      JSONObject.Member(name: "apiVersion", value: .string(kind.apiVersion)),
      JSONObject.Member(name: "kind", value: .string(kind.name)),
    ]
    members += object.members.filter { $0.name != "apiVersion" && $0.name != "kind" }
    object = JSONObject(members)
  }

  private func unregisteredKindError(_ apiVersion: String, _ name: String) -> APIStatus {
    APIStatus(
      500, "",
      "no kind \"\(name)\" is registered for version \"\(apiVersion)\" "
        + "in scheme \"pkg/apis/meta/internalversion/scheme/register.go:27\"")
  }

  private func kindMismatchError(_ apiVersion: String, _ name: String) -> APIStatus {
    let version = String(apiVersion.split(byte: "/").last ?? "")
    // Kubernetes still recognizes v1beta1 CRDs, although it no longer serves them.
    let served =
      apiVersion == "apiextensions.k8s.io/v1beta1" ? "apiextensions.k8s.io/v1" : apiVersion
    guard let other = ResourceTable.kubernetes.resource(apiVersion: served, kind: name) else {
      return decodeError(
        name, version,
        "no kind \"\(name)\" is registered for version \"\(apiVersion)\" "
          + "in scheme \"pkg/api/legacyscheme/scheme.go:30\"")
    }
    if other.kind.name == kind.name { return versionMismatchError(apiVersion) }
    return decodeError(
      name, version,
      "converting (\(version).\(name)) to (\(Self.goPackage(kind)).\(kind.name)): unknown conversion"
    )
  }

  private func versionMismatchError(_ apiVersion: String) -> APIStatus {
    .badRequest(
      "the API version in the data (\(apiVersion)) does not match the expected API version "
        + "(\(kind.apiVersion))")
  }

  /// Go's package of a group's internal types.
  private static func goPackage(_ kind: Kind) -> String {
    kind.group.isEmpty ? "core" : String(kind.group.prefix { $0 != "." })
  }

  // MARK: - Fields

  /// `text` is the original body if it is JSON.
  private func validateBuiltInObject(
    _ object: JSONObject, _ found: DuplicateFields, text: Bytes?
  ) throws(APIStatus) -> DecodedObject {
    guard let type = Schema.kubernetes.type(of: kind) else { throw .noSuchPath }
    let normalized: NormalizedObject
    do throws(SchemaProblem) { normalized = try NormalizedObject(object, type) } catch {
      throw decodeError(kind.name, kind.version, error.kubernetesText)
    }
    guard validation != .ignore else { return DecodedObject(object: normalized.object) }
    var strictErrors: [String] = []
    if found.hasDuplicateMember || !normalized.unknownFields.isEmpty {
      strictErrors =
        text.map { StrictFieldChecker.errors(in: $0, as: .type(.object(type.name))) }
        ?? StrictFieldChecker.errors(in: object, type: type)
    }
    return try applyFieldValidation(normalized.object, strictErrors, found)
  }

  /// Validates a custom object, which must specify its own type. Its schema defines its fields.
  private func validateCustomObject(
    _ object: JSONObject, as custom: CustomKindVersion, _ found: DuplicateFields, _ body: Bytes,
    isJSON: Bool
  ) throws(APIStatus) -> DecodedObject {
    guard let name = object["kind"]?.string, !name.isEmpty else {
      throw unrecognizedObjectError("Object 'Kind' is missing in '\(body.text)'", body)
    }
    let apiVersion = object["apiVersion"]?.string ?? ""
    guard apiVersion == kind.apiVersion else { throw versionMismatchError(apiVersion) }
    let normalized: NormalizedObject
    do throws(UndecodableMetadataError) {
      normalized = try NormalizedObject(object, custom)
    } catch {
      throw decodeError(kind.name, kind.version, error.text)
    }
    try normalized.checkKind(is: kind)
    guard validation != .ignore else { return DecodedObject(object: normalized.object) }
    let repeated =
      found.hasDuplicateMember && isJSON ? StrictFieldChecker.errors(in: body, as: .free) : []
    return try applyFieldValidation(normalized.object, repeated + normalized.strictErrors, found)
  }

  /// Returns strict decoding errors as warnings, or throws them in strict mode.
  private func applyFieldValidation(
    _ object: JSONObject, _ strictErrors: [String], _ found: DuplicateFields
  ) throws(APIStatus) -> DecodedObject {
    guard validation == .strict else {
      return DecodedObject(object: object, warnings: found.repeatedKeys.lines + strictErrors)
    }
    let strictErrors = (found.repeatedKeys.error.map { [$0] } ?? []) + strictErrors
    guard !strictErrors.isEmpty else { return DecodedObject(object: object) }
    throw decodeError(
      kind.name, kind.version, "strict decoding error: " + strictErrors.joined(separator: ", "))
  }

  // MARK: - Errors (apiserver transformDecodeError)

  private func decodeError(_ name: String, _ version: String, _ reason: String) -> APIStatus {
    .badRequest(
      "\(name) in version \"\(version)\" cannot be handled as a \(kind.name): \(reason)")
  }

  private func decodeProtobuf(_ body: Bytes) throws(APIStatus) -> JSONObject {
    do throws(ProtobufObjectError) {
      return try ProtobufObject.decode(body)
    } catch {
      switch error {
      case .unknownKind(let apiVersion, let name): throw kindMismatchError(apiVersion, name)
      case .notEnveloped:
        throw unrecognizedObjectError(
          "provided data does not appear to be a protobuf message, "
            + "expected prefix [107 56 115 0]", body)
      case .malformed(let reason): throw unrecognizedObjectError(reason.goText, body)
      case .badValue(let field): throw unrecognizedObjectError("\(field)", body)
      case .tooDeep: throw unrecognizedObjectError("the object is nested too deeply", body)
      case .tooManyValues: throw unrecognizedObjectError("the object has too many fields", body)
      }
    }
  }

  private func unrecognizedObjectError(_ reason: String, _ body: Bytes) -> APIStatus {
    .badRequest(
      "the object provided is unrecognized (must be of type \(kind.name)): \(reason) "
        + "(\(Self.truncatedBodyText(body)))")
  }

  private static let truncatedBodyBytesMax = 30

  private static func truncatedBodyText(_ body: Bytes) -> String {
    guard let first = body.array.first else { return "<empty>" }
    let shown = body.array.prefix(truncatedBodyBytesMax)
    let rest = body.count > truncatedBodyBytesMax ? " ..." : ""
    if first == UInt8(ascii: "{") { return String(decoding: shown, as: UTF8.self) + rest }
    return Hex.encode(Bytes(Array(shown))) + rest
  }
}
