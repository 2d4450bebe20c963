import APIServerCore
import Base
import Cryptography
import HTTP
import JSON
import StoreClient

/// Creates sign-in links for the dashboard, and exchanges each link for one browser session.
///
///     keelson dashboard --makeLink--> link --signIn--> session --signOut or expiry--> deleted
///
/// Both are kept in the store, so that all API servers know them. Secrets travel in header fields
/// and in answers' bodies, neither of which is logged or audited.
struct Sessions: Sendable {
  private static let linkSeconds: Int64 = 5 * 60
  private static let sessionSeconds: Int64 = 12 * 3600
  private static let secretBytes = 24

  private let links: CredentialVault
  private let sessions: CredentialVault
  private let quota: SessionQuota

  init(store: StoreClient) {
    links = CredentialVault(prefix: "/page/links/", store: store)
    sessions = CredentialVault(prefix: "/page/sessions/", store: store)
    quota = SessionQuota(store: store)
  }

  /// Every authenticated user may have a link, since it gives no more than that user has.
  func createLink(_ context: DashboardRequest) async throws -> APIResponse {
    guard context.user != .anonymous else {
      throw Self.unauthorized("authentication is required to create a sign-in link")
    }
    guard !context.request.hasPageKey else {
      throw APIStatus(
        403, "Forbidden", "a dashboard session cannot create sign-in links; run 'keelson dashboard'"
      )
    }
    // The secret begins with its owner, for whom the session counts too.
    let owner = try await quota.admit(context.user)
    let secret = owner + Self.newSecret()
    try await links.put(
      DashboardCredentials(of: context.request), under: secret, owner: owner, for: Self.linkSeconds)
    // A browser sends the fragment to no server, so the secret stands in no request line.
    return APIResponse(json: [
      "path": .string("/page/#link=\(secret)"), "user": .string(context.user.name),
      "seconds": .number(JSONNumber(Self.linkSeconds)),
    ])
  }

  /// Uses the link up. Its secret comes in a header, so that no other site can sign a browser in.
  func signIn(_ request: APIRequest) async throws -> APIResponse {
    guard let link = request.fields["keelson-page-link"]?.text,
      let credentials = try await links.credentials(under: link), try await links.remove(link)
    else { throw Self.unauthorized("this sign-in link has already been used or has expired") }
    let (cookie, key) = (Self.newSecret(), Self.newSecret())
    let secret = DashboardCookie.sessionSecret(cookie: cookie, key: key)
    let owner = String(link.prefix(SessionQuota.ownerLength))
    try await sessions.put(credentials, under: secret, owner: owner, for: Self.sessionSeconds)
    var response = APIResponse(json: ["key": .string(key)])
    response.fields.append(
      DashboardCookie(of: request).setting(cookie, seconds: Self.sessionSeconds))
    return response
  }

  func signOut(_ request: APIRequest) async throws -> APIResponse {
    let cookie = DashboardCookie(of: request)
    guard let secret = cookie.sessionSecret else { throw Self.unauthorized("not signed in") }
    _ = try await sessions.remove(secret)
    return APIResponse(.noContent, HeaderFields([cookie.setting("", seconds: 0)]))
  }

  /// Throws 401 unless the request has both halves of the secret of a session that still lasts.
  func credentials(of request: APIRequest) async throws -> DashboardCredentials {
    guard let secret = DashboardCookie(of: request).sessionSecret,
      let credentials = try await sessions.credentials(under: secret)
    else {
      throw Self.unauthorized(
        "the dashboard session has expired or you signed out; run `keelson dashboard` to sign in")
    }
    return credentials
  }

  private static func newSecret() -> String { Hex.encode(SecureRandom.bytes(secretBytes)) }

  private static func unauthorized(_ message: String) -> APIStatus {
    APIStatus(401, "Unauthorized", message)
  }
}
