import Base
import HTTP
import JSON
import Objects
import ReconcilerKit

/// The response format that a client requests with its Accept header and query.
struct ResponseFormat: Hashable, Sendable {
  var encoding = Encoding.json
  var form = ObjectForm.full
  /// Whether to indent the output for humans (`?pretty=true`, curl, browsers).
  var isPretty = false
  /// The object data that each table row includes besides its cells.
  var rowObject = IncludeObjectPolicy.metadata

  enum Encoding: Hashable, Sendable {
    case json
    case yaml
    case protobuf
  }

  enum ObjectForm: Hashable, Sendable {
    case full
    /// PartialObjectMetadata or a list of them, in the requested version.
    case partial(version: String)
    case table(version: String)

    var isPartial: Bool {
      if case .partial = self { true } else { false }
    }
  }

  /// The `includeObject` field of meta/v1 TableOptions.
  enum IncludeObjectPolicy: String, Sendable {
    case metadata = "Metadata"
    case full = "Object"
    case none = "None"
  }

  /// The content of a response, which determines the formats that are available for it.
  enum ContentKind: Sendable {
    case object
    case list
    case watch
    /// An object that is never stored, such as a review or a Binding. It has no table form.
    case document
  }

  static let plain = ResponseFormat()

  private init() {}

  /// Throws 406 if no Accept clause can be satisfied, and 422 for an invalid includeObject.
  init(_ exchange: RequestState, of subject: ContentKind) throws(APIStatus) {
    try self.init(
      exchange.request.fields, exchange.info.target, of: subject,
      isCustom: exchange.info.resource?.resource?.kind.isCustom == true)
  }

  init(
    _ fields: HeaderFields, _ target: APIRequestTarget, of subject: ContentKind,
    isCustom: Bool = false
  ) throws(APIStatus) {
    let clauses = AcceptClause.clauses(fields)
    var isMediaTypeKnown = false
    for clause in clauses {
      guard
        let encoding = Self.encodings(of: subject).first(where: {
          clause.acceptsSubtype($0.subtype)
        })
      else { continue }
      isMediaTypeKnown = true
      guard let form = Self.objectForm(clause, encoding, subject) else { continue }
      // A custom object has no protobuf form, although its metadata does.
      if isCustom, encoding == .protobuf, form == .full { continue }
      self.encoding = encoding
      self.form = form
      isPretty = encoding == .json && subject != .watch && Self.wantsPretty(clause, fields, target)
      try parseIncludeObject(target)
      return
    }
    throw isMediaTypeKnown ? .notAcceptable : .noSuchMediaType(of: subject)
  }

  /// Returns the encodings in order of preference; `*/*` gets the first. Watches exclude YAML,
  /// which has no framing.
  private static func encodings(of subject: ContentKind) -> [Encoding] {
    switch subject {
    case .object, .list, .document: encodings
    case .watch: framedEncodings
    }
  }

  // Created once, because an array literal allocates on each use.
  private static let encodings: [Encoding] = [.json, .yaml, .protobuf]
  private static let framedEncodings: [Encoding] = [.json, .protobuf]

  private static func objectForm(
    _ clause: AcceptClause, _ encoding: Encoding, _ subject: ContentKind
  ) -> ObjectForm? {
    guard let name = clause["as"] else { return .full }
    guard clause["g"] == "meta.k8s.io", let version = clause["v"],
      version == "v1" || version == "v1beta1"
    else { return nil }
    switch (name, subject) {
    case ("Table", .document): return nil
    case ("Table", _): return encoding == .protobuf ? nil : .table(version: version)
    case ("PartialObjectMetadata", .object), ("PartialObjectMetadata", .watch),
      ("PartialObjectMetadata", .document),
      ("PartialObjectMetadataList", .list):
      return encoding == .protobuf && version != "v1" ? nil : .partial(version: version)
    default: return nil
    }
  }

  /// Like kube-apiserver, treats some user agents as humans (apiserver negotiate.go isPrettyPrint).
  private static func wantsPretty(
    _ clause: AcceptClause, _ fields: HeaderFields, _ target: APIRequestTarget
  ) -> Bool {
    if clause["pretty"] == "1" { return true }
    if let pretty = target["pretty"], !pretty.isEmpty {
      return ["1", "t", "T", "true", "True", "TRUE"].contains(pretty)
    }
    guard let agent = fields[Self.userAgent] else { return false }
    return Self.interactiveUserAgents.contains { agent.hasPrefix($0) }
  }

  private static let userAgent: Bytes = "user-agent"
  private static let interactiveUserAgents: [Bytes] = ["curl", "Wget", "Mozilla/5.0"]

  private mutating func parseIncludeObject(_ target: APIRequestTarget) throws(APIStatus) {
    guard case .table = form, let text = target["includeObject"], !text.isEmpty else { return }
    guard let rowObject = IncludeObjectPolicy(rawValue: text) else {
      throw .invalidOptions(
        "TableOptions",
        [
          FieldError(
            path: "includeObject", type: .invalid, value: JSONValue.string(text).text(),
            detail: "must be 'Metadata', 'Object', 'None', or empty")
        ])
    }
    self.rowObject = rowObject
  }
}

extension ResponseFormat.Encoding {
  fileprivate var subtype: String {
    switch self {
    case .json: "json"
    case .yaml: "yaml"
    case .protobuf: "vnd.kubernetes.protobuf"
    }
  }

  var contentType: Bytes {
    switch self {
    case .json: Self.jsonType
    case .yaml: Self.yamlType
    case .protobuf: Self.protobufType
    }
  }

  var fields: HeaderFields {
    switch self {
    case .json: Self.jsonFields
    case .yaml: Self.yamlFields
    case .protobuf: Self.protobufFields
    }
  }

  // Created once, because a literal of this size allocates on each use.
  private static let jsonFields: HeaderFields = [FieldName.contentType: jsonType]
  private static let yamlFields: HeaderFields = [FieldName.contentType: yamlType]
  private static let protobufFields: HeaderFields = [FieldName.contentType: protobufType]
  private static let jsonType = Bytes("application/json")
  private static let yamlType = Bytes("application/yaml")
  private static let protobufType = Bytes("application/vnd.kubernetes.protobuf")
}

extension APIStatus {
  private static let mediaTypes =
    "application/json, application/yaml, "
    + "application/vnd.kubernetes.protobuf"

  /// The error for a supported media type with unsupported parameters.
  fileprivate static let notAcceptable = APIStatus(
    406, "NotAcceptable", "only the following media types are accepted: \(mediaTypes)", Details())

  /// Returns the error for an unsupported media type, which is rejected before the resource's
  /// handler.
  fileprivate static func noSuchMediaType(of subject: ResponseFormat.ContentKind) -> APIStatus {
    let streams =
      ", application/json;stream=watch, application/vnd.kubernetes.protobuf;stream=watch"
    let more =
      switch subject {
      case .object, .document: ""
      case .list, .watch: streams
      }
    return APIStatus(
      406, "NotAcceptable",
      "406: Not Acceptable\n\nAvailable representations: \(mediaTypes)\(more)", Details())
  }

  /// Returns a 422 for invalid query options, such as meta/v1 ListOptions.
  static func invalidOptions(_ kind: String, _ errors: [FieldError]) -> APIStatus {
    let options = Kind(
      group: "meta.k8s.io", version: "v1", name: kind, plural: "", isNamespaced: false)
    return APIStatus(.invalid(options, name: "", errors))
  }
}
