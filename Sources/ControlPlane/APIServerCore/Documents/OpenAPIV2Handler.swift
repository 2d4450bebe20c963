import Base
import HTTP
import JSON
import Objects
import Schemas

/// Serves OpenAPI 2: a single document, as JSON and as gnostic's protobuf, the only format that
/// kubectl accepts. kubectl requests it up to 1.28, and later for the older output of `explain`.
/// After the first request, the built-in kinds use about 4 MB for both formats.
enum OpenAPIV2Handler {
  /// The media type that clients request. The response's type has a dot instead of the at sign,
  /// which is invalid in a media type.
  private static let acceptedType = "com.github.proto-openapi.spec.v2@v1.0+protobuf"
  private static let protobufType = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"

  /// Returns nil for any other path.
  static func response(
    _ exchange: RequestState, _ types: APIResourceRegistry = APIResourceRegistry()
  ) -> APIResponse? {
    guard exchange.info.target.parts == ["openapi", "v2"] else { return nil }
    for clause in AcceptClause.clauses(exchange.request.fields) {
      if clause.acceptsSubtype("json") {
        return makeResponse(.v2, "application/json", exchange, types)
      }
      if clause.type == "application", clause.subtype == acceptedType {
        return makeResponse(.v2Protobuf, protobufType, exchange, types)
      }
    }
    return APIStatus(
      406, "NotAcceptable",
      "only the following media types are accepted: application/json, application/\(acceptedType)"
    ).response
  }

  private static func makeResponse(
    _ form: OpenAPIFragment.Format, _ type: String, _ exchange: RequestState,
    _ types: APIResourceRegistry
  ) -> APIResponse {
    let own = form == .v2 ? json : protobuf
    let custom = types.customGroups.flatMap(types.definitions)
    let tag = Bytes("\"\(own.hash)-\(CustomResource.hash(of: custom))\"")
    return exchange.conditionalResponse(type, tag: tag, caching: "no-cache, private") {
      document([own.part] + custom.map { $0.openAPIFragment(form) }, form)
    }
  }

  private static func document(_ parts: [OpenAPIFragment], _ form: OpenAPIFragment.Format) -> Bytes
  {
    OpenAPIFragment.document(
      parts, form, title: "Kubernetes", version: "v\(KubernetesVersion.short)")
  }

  private static let json = builtInFragment(.v2)
  private static let protobuf = builtInFragment(.v2Protobuf)

  private static func builtInFragment(_ form: OpenAPIFragment.Format) -> (
    part: OpenAPIFragment, hash: String
  ) {
    var paths = JSONObject()
    var names: [String] = []
    for version in GroupVersion.published {
      let own = OpenAPIPaths(schemas: .v2, version: version)
      for path in own.paths.members { paths[path.name] = path.value }
      names += own.types
    }
    let part = OpenAPIFragment(paths: paths, schemas: OpenAPIFragment.schemas(of: names, .v2), form)
    return (part, Hex.zeroPadded(UInt64(CRC32C.checksum(document([part], form)))))
  }
}
