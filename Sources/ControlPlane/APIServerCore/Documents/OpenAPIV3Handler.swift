import Base
import HTTP
import JSON
import Objects
import Schemas

/// OpenAPI 3 by group and version, generated from the schema and the table of resources.
enum OpenAPIV3Handler {
  /// Returns nil if the path is not an OpenAPI v3 path.
  static func response(
    _ exchange: RequestState, _ types: APIResourceRegistry = APIResourceRegistry()
  ) -> APIResponse? {
    let parts = exchange.info.target.parts
    guard parts.count >= 2, parts[0] == "openapi", parts[1] == "v3" else { return nil }
    if parts.count == 2 {
      let root = types.cachedDerivedValue(Index.init).root
      return makeResponse(root.tag, exchange, isImmutable: false) { root.body }
    }
    let path = parts.dropFirst(2).joined(separator: "/")
    // API servers of two releases may share an address, so a response is marked as immutable only
    // if the requested hash matches this server's document.
    let requestedHash = exchange.info.target["hash"]
    if let document = documents[path] {
      return makeResponse(document.tag, exchange, isImmutable: requestedHash == hash(of: document))
      {
        document.body
      }
    }
    guard parts.count == 5, parts[2] == "apis" else { return nil }
    let custom = definitions(in: parts[3], serving: parts[4], types)
    guard !custom.isEmpty else { return nil }
    let hash = CustomResource.hash(of: custom)
    return makeResponse(Bytes("\"\(hash)\""), exchange, isImmutable: requestedHash == hash) {
      buildDocument(of: custom, version: parts[4])
    }
  }

  /// Returns the `hash` parameter of a document's URL, which changes with the document's content.
  private static func hash(of document: DocumentWithETag) -> String {
    document.tag.text.filter { $0 != "\"" && $0 != "-" }
  }

  private static func makeResponse(
    _ tag: Bytes, _ exchange: RequestState, isImmutable: Bool, body: () -> Bytes
  ) -> APIResponse {
    let caching: Bytes = isImmutable ? "public, immutable" : "no-cache, private"
    var response = exchange.conditionalResponse(
      "application/json", tag: tag, caching: caching, body: body)
    if isImmutable {
      // Clients compute the remaining lifetime from the response's date.
      response.fields.append("date", exchange.arrived.wall.httpDate)
      let yearMilliseconds: Int64 = 365 * 86_400_000
      let end = WallTime(milliseconds: exchange.arrived.wall.milliseconds + yearMilliseconds)
      response.fields.append("expires", end.httpDate)
    }
    return response
  }

  /// The documents by their path after `/openapi/v3/`, such as `api/v1` and `apis/apps/v1`.
  private static let documents: [String: DocumentWithETag] = {
    var texts: [String: String] = [:]
    return Dictionary(
      uniqueKeysWithValues: GroupVersion.published.map { version in
        (path(of: version), DocumentWithETag(buildDocument(of: version, &texts)))
      })
  }()

  private static func path(of version: GroupVersion) -> String {
    version.group.isEmpty ? "api/\(version.version)" : "apis/\(version.name)"
  }

  /// `texts` caches each type's schema for all documents.
  private static func buildDocument(of version: GroupVersion, _ texts: inout [String: String])
    -> Bytes
  {
    let paths = OpenAPIPaths(schemas: .v3, version: version)
    var buffer = ByteBuffer()
    buffer.write(
      """
      {"openapi":"3.0.0","info":{"title":"Kubernetes","version":"v\(KubernetesVersion.short)"},"paths":
      """)
    JSONValue.object(paths.paths).write(into: &buffer)
    buffer.write(",\"components\":{\"schemas\":{")
    for (index, type) in OpenAPISchemas.transitivelyReferencedTypes(of: paths.types).enumerated() {
      let text = texts[type.name] ?? OpenAPISchemas.v3.schema(type).text()
      texts[type.name] = text
      buffer.write("\(index > 0 ? "," : "")\"\(OpenAPISchemas.definitionName(type.name))\":\(text)")
    }
    buffer.write("}}}")
    return buffer.take()
  }

  // MARK: - Custom kinds

  private static func definitions(
    in group: String, serving version: String, _ types: APIResourceRegistry
  )
    -> [CustomResource]
  {
    types.definitions(in: group).filter { $0.published.contains { $0.kind.version == version } }
  }

  private static func buildDocument(of custom: [CustomResource], version: String) -> Bytes {
    let form = OpenAPIFragment.Format.v3(version: version)
    let isScaled = custom.contains {
      $0.definition.versions.contains { $0.name == version && $0.scale != nil }
    }
    return OpenAPIFragment.document(
      custom.map { $0.openAPIFragment(form) } + [isScaled ? metaAndScale : meta], form,
      title: "Kubernetes CRD Swagger", version: "v0.1.0")
  }

  private static let meta = sharedTypesFragment([])
  private static let metaAndScale = sharedTypesFragment(["autoscaling.v1.Scale"])

  /// Returns the part with the built-in types that custom kinds refer to.
  private static func sharedTypesFragment(_ more: [String]) -> OpenAPIFragment {
    let names = ["ObjectMeta", "DeleteOptions", "Patch", "Status"].map { "meta.v1.\($0)" }
    return OpenAPIFragment(
      paths: JSONObject(), schemas: OpenAPIFragment.schemas(of: names + more, .v3), .v3(version: "")
    )
  }

  /// The index of documents and their hashes. Building it generates no custom kind's document.
  private struct Index: Sendable {
    let root: DocumentWithETag

    init(_ types: APIResourceRegistry) {
      var paths = JSONObject()
      func addDocument(_ path: String, hash: @autoclosure () -> String) {
        guard paths[path] == nil else { return }
        paths[path] = ["serverRelativeURL": .string("/openapi/v3/\(path)?hash=\(hash())")]
      }
      for path in GroupVersion.published.map(path) {
        addDocument(path, hash: documents[path].map(hash) ?? "")
      }
      for group in types.customGroups {
        for version in types.definitions(in: group).flatMap(\.published).map(\.kind.version) {
          addDocument(
            "apis/\(group)/\(version)",
            hash: CustomResource.hash(of: definitions(in: group, serving: version, types)))
        }
      }
      root = DocumentWithETag(["paths": .object(paths)])
    }
  }
}
