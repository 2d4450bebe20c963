public import Base
public import JSON
import Objects
public import Schemas

/// Parses YAML or JSON manifests, with any number of documents and lists per file. Continues after
/// an invalid one, so that all problems are reported together.
public struct ManifestReader: Sendable {
  public let namespace: String
  /// Whether the user specified a namespace. As in kubectl, objects in others are then rejected.
  public let isNamespaceGiven: Bool
  private let types: APIResourceRegistry
  public var yamlOptions = YAMLOptions()
  /// The parsed manifests, in input order.
  public private(set) var manifests: [Manifest] = []
  public private(set) var problems: [ManifestProblem] = []
  /// Input that is accepted, but probably unintended.
  public private(set) var warnings: [ManifestProblem] = []
  /// The kinds that Keelson does not store, in order of first appearance.
  public private(set) var unknownKinds: [UnknownKind] = []

  public init(
    namespace: String = "default", isNamespaceGiven: Bool = false,
    types: APIResourceRegistry = APIResourceRegistry()
  ) {
    self.types = types
    self.namespace = namespace
    self.isNamespaceGiven = isNamespaceGiven
  }

  /// `file` is the name to show in problems.
  public mutating func readManifests(_ text: Bytes, file: String) {
    var text = text
    let documents: [YAMLDocument]
    do throws(YAMLError) {
      text = try Self.addingFinalNewline(YAMLEncoding.convertToUTF8(text))
      documents = try YAMLDocument.documents(in: text, options: yamlOptions)
    } catch {
      let problem = ManifestProblem(file: file, position: error.position, text: error.reason.text)
      let cause = ManifestSourceAnalyzer(text).cause(ofSyntaxErrorAt: error.position)
      problems.append(problem.withRootCause(of: error.reason == .noBreakSpace ? nil : cause))
      return
    }
    let lines = ManifestSourceAnalyzer(text)
    for document in documents where !document.value.isNull {
      warnings += document.duplicateKeys.map { key in
        ManifestProblem(
          file: file, position: key.position,
          text: "duplicate key \"\(key.name)\", first defined on line \(key.first.line); "
            + "the last value is used")
      }
      readDocument(
        document.value, Manifest.SourceText(file: file, positions: document.positions, text: lines))
    }
  }

  /// Adds a final line break, as kubectl does. It affects a `|` block at the end of the file.
  private static func addingFinalNewline(_ text: Bytes) -> Bytes {
    text.array.last == 0x0A || text.isEmpty ? text : Bytes(text.array + [0x0A])
  }

  private mutating func readDocument(_ value: JSONValue, _ source: Manifest.SourceText) {
    guard case .object(let object) = value else {
      problems.append(
        ManifestProblem(source, "expected an object with apiVersion and kind, found \(value.type)")
          .withRootCause(of: source.text.cause(ofSyntaxErrorAt: source.positions.position(of: ""))))
      return
    }
    guard let kind = requireStringField("kind", of: value, source) else { return }
    guard let apiVersion = requireStringField("apiVersion", of: value, source) else { return }
    if kind.hasSuffix("List"), value["items"] != nil { return readList(value, source) }
    let resource = types.table.resource(apiVersion: apiVersion, kind: kind)
    guard let resource, let storedKind = resource.storedKind else {
      return recordUnknownKind(apiVersion, kind, source)
    }
    guard matchesSchema(object, resource.kind, source) else { return }
    addManifest(object, storedKind, served: resource.kind, source)
  }

  private mutating func readList(_ list: JSONValue, _ source: Manifest.SourceText) {
    // `items:` without a value is an empty list.
    if list["items"]?.isNull == true { return }
    guard let items = list["items"]?.array else {
      problems.append(ManifestProblem(source, path: "items", "expected a sequence of objects"))
      return
    }
    for (index, item) in items.enumerated() {
      readDocument(item, source.elementSource(index, of: "items"))
    }
  }

  private mutating func requireStringField(
    _ name: String, of value: JSONValue, _ source: Manifest.SourceText
  ) -> String? {
    if let text = value[name]?.string, !text.isEmpty { return text }
    let found = value[name].map { ", found \($0.type)" } ?? ""
    let example = name == "kind" ? "Deployment" : "apps/v1"
    let cause =
      value[name] == nil
      ? source.text.cause(ofSyntaxErrorAt: source.positions.position(of: ""))
      : source.cause(ofBadValueAt: name)
    problems.append(
      ManifestProblem(
        source, path: value[name] == nil ? "" : name,
        "\(name) is not set: expected a string such as \(example)\(found)"
      ).withRootCause(of: cause))
    return nil
  }

  private mutating func recordUnknownKind(
    _ apiVersion: String, _ kind: String, _ source: Manifest.SourceText
  ) {
    if let index = unknownKinds.firstIndex(where: { $0.apiVersion == apiVersion && $0.name == kind }
    ) {
      return unknownKinds[index].count += 1
    }
    unknownKinds.append(UnknownKind(apiVersion: apiVersion, name: kind, source))
  }

  // MARK: - Fields

  /// Checks the object strictly against its schema, because an unknown field is usually a typo. The
  /// registry checks required fields and enum values.
  private mutating func matchesSchema(
    _ object: JSONObject, _ kind: Kind, _ source: Manifest.SourceText
  ) -> Bool {
    if let custom = kind.custom { return matchesSchema(object, custom, source) }
    guard let type = Schema.kubernetes.type(of: kind) else {
      preconditionFailure("the schema has no \(kind.name)")
    }
    let before = problems.count
    for problem in SchemaValidator.problems(in: object, type: type, requiresFields: false) {
      switch problem.reason {
      case .unknownField(let path): recordUnknownField(path, at: problem.path, source)
      case .wrongType, .malformed:
        problems.append(
          ManifestProblem(
            source, path: problem.path,
            "expected \(problem.expected), found \(problem.found)"
              + Self.quotingAdvice(on: problem, source)
          ).withRootCause(of: source.cause(ofBadValueAt: problem.path)))
      case .missing, .unsupported: break
      }
    }
    return problems.count == before
  }

  private mutating func matchesSchema(
    _ object: JSONObject, _ custom: CustomKindVersion, _ source: Manifest.SourceText
  ) -> Bool {
    let before = problems.count
    do throws(UndecodableMetadataError) {
      for path in try custom.version.schema.pruned(object).unknownFields {
        recordUnknownField(path, at: path, source)
      }
    } catch {
      problems.append(ManifestProblem(source, path: "metadata", error.text))
    }
    return problems.count == before
  }

  private mutating func recordUnknownField(
    _ field: String, at path: String, _ source: Manifest.SourceText
  ) {
    let position = source.positions.position(of: path)
    problems.append(
      ManifestProblem(file: source.file, position: position, text: "unknown field \"\(field)\"")
        .withRootCause(of: source.text.cause(ofUnknownKeyAt: position)))
  }

  /// Suggests adding or removing quotes: unquoted `on` and `8080` are not strings in YAML.
  private static func quotingAdvice(on problem: SchemaProblem, _ source: Manifest.SourceText)
    -> String
  {
    guard case .wrongType(let expected, let found, _, _) = problem.reason,
      let value = source.positions.valueLocation(of: problem.path)
    else { return "" }
    let word = source.text.token(at: value.start)
    if expected == "a string", found.hasPrefix("bool") || found.hasPrefix("number") {
      let meaning = found.hasPrefix("bool") && word != "true" && word != "false"
      return "; put it in quotes, \"\(word)\""
        + (meaning ? ": YAML parses unquoted \(word) as a boolean" : "")
    }
    guard found == "string", let quote = word.first, quote == "\"" || quote == "'",
      word.count > 2, word.last == quote
    else { return "" }
    let inner = String(word.dropFirst().dropLast())
    let isBoolean = expected == "true or false" && (inner == "true" || inner == "false")
    return isBoolean || Int64(inner) != nil ? "; write \(inner) without quotes" : ""
  }

  // MARK: - Names

  private mutating func addManifest(
    _ object: JSONObject, _ kind: Kind, served: Kind, _ source: Manifest.SourceText
  ) {
    let meta = object["metadata"]
    guard let name = meta?["name"]?.string, !name.isEmpty else {
      return problems.append(ManifestProblem(source, path: "metadata.name", "a name is required"))
    }
    var object = object
    var namespace = ""
    if kind.isNamespaced {
      let own = meta?["namespace"]?.string ?? ""
      if isNamespaceGiven, !own.isEmpty, own != self.namespace {
        problems.append(
          ManifestProblem(
            source, path: "metadata.namespace",
            "the namespace from the provided object \"\(own)\" does not match the namespace "
              + "\"\(self.namespace)\". You must pass '--namespace=\(own)' to perform this operation."
          ))
        return
      }
      namespace = own.isEmpty ? self.namespace : own
      object.editMember("metadata") { $0["namespace"] = .string(namespace) }
    } else if meta?["namespace"] != nil {
      object.editMember("metadata") { $0["namespace"] = nil }
    }
    // The name and the namespace become part of a store key, so they must not contain a slash.
    for (path, text) in [("metadata.name", name), ("metadata.namespace", namespace)]
    where text.contains(byte: "/") {
      problems.append(
        ManifestProblem(source, path: path, "expected a name without '/', found \"\(text)\"")
          .withRootCause(of: source.cause(ofBadValueAt: path)))
      return
    }
    manifests.append(
      Manifest(
        kind: kind, served: served, namespace: namespace, name: name, json: object, source: source))
  }
}

extension JSONValue {
  var type: String {
    switch self {
    case .null: "null"
    case .bool: "a boolean"
    case .number: "a number"
    case .string: "a string"
    case .array: "a sequence"
    case .object: "an object"
    }
  }
}
