import Objects
import Base
import HTTP
import JSON
import ReconcilerKit

/// Serves the non-resource paths: health, version, discovery and OpenAPI.
enum NonResourceHandler {
  static func handleRequest(
    _ exchange: inout RequestState, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    guard exchange.info.verb == .get || exchange.info.verb == .head else { throw .pageNotFound }
    switch exchange.info.target.path {
    case "/": return .respond(APIResponse(json: rootPaths(serving)))
    case "/version", "/version/": return .respond(APIResponse(json: version))
    default:
      if let verdict = HealthHandler.handleRequest(&exchange, serving) { return verdict }
      if let response = try TokenIssuerDiscovery.response(exchange, serving.settings) {
        return .respond(response)
      }
      // Wait until the cache is ready, because a client would treat missing custom kinds as
      // deleted.
      let hasCustomKinds = ["apis", "openapi"].contains(exchange.info.target.parts.first)
      if hasCustomKinds, !serving.isReady { return .refresh }
      let types = serving.view.types
      guard
        let response = APIDiscovery.response(exchange, types) ?? OpenAPIV3Handler.response(
          exchange, types) ?? OpenAPIV2Handler.response(exchange, types)
      else { throw .pageNotFound }
      return .respond(response)
    }
  }

  /// The Kubernetes API version, with Keelson's own version as build metadata (semver §10). It
  /// reveals nothing about the build host or time.
  private static let version: JSONValue = [
    "major": "1", "minor": .string("\(KubernetesVersion.minor)"),
    "gitVersion": .string(KubernetesVersion.full),
    "gitCommit": "", "gitTreeState": "clean", "buildDate": "1970-01-01T00:00:00Z",
    "goVersion": "", "compiler": "swift", "platform": .string(platform),
  ]

  #if arch(arm64)
    private static let platform = "linux/arm64"
  #else
    private static let platform = "linux/amd64"
  #endif

  /// Returns the served paths as meta/v1 RootPaths.
  private static func rootPaths(_ serving: ServerContext) -> JSONValue {
    var paths = [
      "/healthz", "/livez", "/metrics", "/openapi/v2", "/openapi/v3", "/readyz", "/version",
    ]
    paths += HealthHandler.checkPaths
    if serving.settings.tokenKeys != nil { paths += TokenIssuerDiscovery.paths }
    for version in DiscoveryCatalog.cached(serving.view.types).groups.flatMap(\.versions) {
      paths += version.group.isEmpty ? ["/api"] : ["/apis", "/apis/\(version.group)"]
      paths.append(version.group.isEmpty ? "/api/\(version.name)" : "/apis/\(version.name)")
    }
    return ["paths": .strings(Set(paths).sorted())]
  }
}
