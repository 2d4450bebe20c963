import Base
import HTTP
import JSON

/// Serves the issuer and the signing keys of service account tokens to external verifiers (OpenID
/// Connect Discovery 1.0 §4, RFC 7517).
enum TokenIssuerDiscovery {
  static let paths = [configurationPath, keysPath]
  private static let configurationPath = "/.well-known/openid-configuration"
  private static let keysPath = "/openid/v1/jwks"
  private static let keysType = "jwk-set+json"

  /// Returns nil for any other path, or if there are no keys.
  static func response(
    _ exchange: RequestState, _ settings: APISettings
  ) throws(APIStatus) -> APIResponse? {
    guard let keys = settings.tokenKeys else { return nil }
    switch exchange.info.target.path {
    case configurationPath:
      return makeResponse(openIDConfiguration(exchange.request.authority, settings), "json")
    case keysPath:
      let clauses = AcceptClause.clauses(exchange.request.fields)
      guard clauses.contains(where: { $0.acceptsSubtype(keysType) }) else {
        throw APIStatus(
          406, "NotAcceptable",
          "406: Not Acceptable\n\nAvailable representations: application/\(keysType)",
          APIStatus.Details())
      }
      return makeResponse(keys, keysType)
    default: return nil
    }
  }

  /// The key URL uses the authority of the request, because a server may be reachable under many
  /// names.
  private static func openIDConfiguration(_ authority: String, _ settings: APISettings) -> Bytes {
    let document: JSONValue = [
      "issuer": .string(settings.issuer), "jwks_uri": .string("https://\(authority)\(keysPath)"),
      "response_types_supported": ["id_token"], "subject_types_supported": ["public"],
      "id_token_signing_alg_values_supported": ["ES256"],
    ]
    return Bytes(document.text())
  }

  private static func makeResponse(_ body: Bytes, _ type: String) -> APIResponse {
    APIResponse(
      .ok, ["content-type": Bytes("application/\(type)"), "cache-control": "public, max-age=3600"],
      body: body)
  }
}
