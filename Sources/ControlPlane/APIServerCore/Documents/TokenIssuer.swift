import Base
import HTTP
import JSON

/// Who signs the tokens of service accounts, and with which keys, for those who believe them
/// elsewhere (OpenID Connect Discovery 1.0 §4, RFC 7517).
enum TokenIssuer {
  static let paths = [configurationPath, keysPath]
  private static let configurationPath = "/.well-known/openid-configuration"
  private static let keysPath = "/openid/v1/jwks"
  private static let keysType = "jwk-set+json"

  /// Nil for a path that is none of theirs, or where there are no keys.
  static func response(
    _ exchange: Exchange, _ settings: APISettings
  ) throws(APIStatus) -> APIResponse? {
    guard let keys = settings.tokenKeys else { return nil }
    switch exchange.info.target.path {
    case configurationPath:
      return makeResponse(configuration(exchange.request.authority, settings), "json")
    case keysPath:
      guard AcceptClause.clauses(exchange.request.fields).contains(where: accepts) else {
        throw APIStatus(
          406, "NotAcceptable",
          "406: Not Acceptable\n\nAvailable representations: application/\(keysType)",
          APIStatus.Details())
      }
      return makeResponse(keys, keysType)
    default: return nil
    }
  }

  private static func accepts(_ clause: AcceptClause) -> Bool { clause.includes(keysType) }

  /// The keys are where the client has found this document: a server may be reached by many names.
  private static func configuration(_ authority: String, _ settings: APISettings) -> Bytes {
    let document: JSONValue = [
      "issuer": .string(settings.issuer), "jwks_uri": .string("https://\(authority)\(keysPath)"),
      "response_types_supported": ["id_token"], "subject_types_supported": ["public"],
      "id_token_signing_alg_values_supported": ["ES256"],
    ]
    return Bytes(document.text())
  }

  private static func makeResponse(_ body: Bytes, _ type: String) -> APIResponse {
    APIResponse(
      .ok,
      [
        "content-type": Bytes("application/\(type)"), "cache-control": "public, max-age=3600",
      ], body: body)
  }
}
