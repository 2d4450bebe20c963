import Base
import JSON
import Objects
import Schemas

/// The part of an OpenAPI document that describes some resources. Documents are assembled from such
/// parts on request, so a changed CRD requires regenerating only its own part.
struct OpenAPIFragment: Sendable {
  /// In JSON, `paths` and `schemas` each hold the members of an object without the braces. In
  /// protobuf, `paths` holds both, as a message that readers merge with the preceding ones.
  private let paths: Bytes
  private let schemas: Bytes

  enum Format: Hashable {
    case v2, v2Protobuf
    case v3(version: String)
  }

  init(paths: JSONObject, schemas: JSONObject, _ form: Format) {
    func encodedMembers(_ object: JSONObject) -> Bytes {
      let text = Bytes(JSONValue.object(object).text())
      return text[1..<text.count - 1]
    }
    if form == .v2Protobuf {
      self.paths = GnosticEncoding.encode(paths: paths, definitions: schemas)
      self.schemas = Bytes()
    } else {
      (self.paths, self.schemas) = (encodedMembers(paths), encodedMembers(schemas))
    }
  }

  /// Joins parts of one format into a document. The title and the version are those of the
  /// document's `info`.
  static func document(_ parts: [OpenAPIFragment], _ form: Format, title: String, version: String)
    -> Bytes
  {
    guard form != .v2Protobuf else {
      return Bytes(joining: [GnosticEncoding.documentHeader(title, version)] + parts.map(\.paths))
    }
    func commaSeparated(_ members: [Bytes]) -> [Bytes] {
      Array(members.filter { !$0.isEmpty }.flatMap { [",", $0] }.dropFirst())
    }
    let standard = form == .v2 ? #""swagger":"2.0""# : #""openapi":"3.0.0""#
    let head = #"{\#(standard),"info":{"title":"\#(title)","version":"\#(version)"},"paths":{"#
    let middle: Bytes = form == .v2 ? #"},"definitions":{"# : #"},"components":{"schemas":{"#
    let end: Bytes = form == .v2 ? "}}" : "}}}"
    return Bytes(
      joining: [Bytes(head)] + commaSeparated(parts.map(\.paths)) + [middle]
        + commaSeparated(parts.map(\.schemas)) + [end])
  }

  static func schemas(of types: [String], _ schemas: OpenAPISchemas) -> JSONObject {
    JSONObject(
      distinct: OpenAPISchemas.transitivelyReferencedTypes(of: types).map {
        .init(name: OpenAPISchemas.definitionName($0.name), value: schemas.schema($0))
      })
  }
}

extension CustomResource {
  private final class OpenAPIFragmentCache: Sendable {
    let cache = Guarded<[OpenAPIFragment.Format: OpenAPIFragment]>([:])
  }

  /// The served versions that no built-in resource shadows.
  var published: [Resource] {
    served.filter {
      let kind = $0.kind
      return ResourceTable.kubernetes.resource(
        group: kind.group, version: kind.version, plural: kind.plural) == nil
    }
  }

  /// Returns this CRD's OpenAPI paths and schemas. The result is created on first use and cached
  /// until the CRD changes.
  func openAPIFragment(_ form: OpenAPIFragment.Format) -> OpenAPIFragment {
    derivedValues.value { OpenAPIFragmentCache() }.cache.withLock { cache in
      let part = cache[form] ?? makeOpenAPIFragment(form)
      cache[form] = part
      return part
    }
  }

  private func makeOpenAPIFragment(_ form: OpenAPIFragment.Format) -> OpenAPIFragment {
    let requestedVersion: String? = if case .v3(let version) = form { version } else { nil }
    let style = CustomKindSchema(schemas: requestedVersion == nil ? .v2 : .v3)
    var (paths, schemas) = (JSONObject(), JSONObject())
    for resource in published
    where requestedVersion == nil || resource.kind.version == requestedVersion {
      let kind = resource.kind
      guard let version = definition.versions.first(where: { $0.name == kind.version }) else {
        continue
      }
      let list = definition.accepted.listKind
      let operations = OpenAPIPaths(
        schemas: style.schemas,
        version: GroupVersion(group: kind.group, version: kind.version, resources: [resource]),
        customList: list)
      for path in operations.paths.members { paths[path.name] = path.value }
      schemas[CustomKindSchema.schemaName(kind.name, in: kind)] = style.objectSchema(
        kind, schema: version.schemaJSON, selectableFields: version.selectableFields)
      schemas[CustomKindSchema.schemaName(list, in: kind)] = style.listSchema(list, of: kind)
    }
    return OpenAPIFragment(paths: paths, schemas: schemas, form)
  }

  /// Returns a hash of what these CRDs publish, without generating their parts. All servers of one
  /// release compute the same hash.
  static func hash(of definitions: [CustomResource]) -> String {
    let states = definitions.map {
      "\($0.definition.object.meta.uid)@\($0.definition.object.modRevision)"
    }
    let text = ([ProductVersion.text] + states).joined(separator: " ")
    let newest = definitions.map(\.definition.object.modRevision).max() ?? 0
    return Hex.zeroPadded(UInt64(CRC32C.checksum(Bytes(text)))) + String(newest)
  }
}
