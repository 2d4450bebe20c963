import APIServerCore
import Base
import Cryptography
import HTTP
import JSON
import StoreClient

/// Creates sign-in links for the dashboard, and exchanges each link for one browser session.
///
///     keelson dashboard --createLink--> link --signIn--> session --signOut or expiry--> deleted
///
/// Both are stored in the store, so that all API servers know them. Secrets are sent in header
/// fields and response bodies, neither of which is logged or audited.
struct DashboardSessions: Sendable {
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

  /// Every authenticated user may create a sign-in link, because a link grants only that user's
  /// permissions.
  func createLink(_ context: DashboardRequest) async throws -> APIResponse {
    guard context.user != .anonymous else {
      throw Self.unauthorizedStatus("authentication is required to create a sign-in link")
    }
    guard !context.request.hasPageKey else {
      throw APIStatus(
        403, "Forbidden", "a dashboard session cannot create sign-in links; run 'keelson dashboard'"
      )
    }
    // The secret starts with the user's `SessionQuota` identifier, so that the session counts
    // against the same quota as the link.
    let owner = try await quota.checkQuotaAndGetOwnerID(context.user)
    let secret = owner + Self.newSecret()
    try await links.put(
      DashboardCredentials(of: context.request), under: secret, owner: owner, for: Self.linkSeconds)
    // Browsers do not send the URL fragment, so the secret never appears in a request line.
    return APIResponse(json: [
      "path": .string("/page/#link=\(secret)"), "user": .string(context.user.name),
      "seconds": .number(JSONNumber(Self.linkSeconds)),
    ])
  }

  /// Exchanges a link for a session, and deletes the link. The secret is sent in a header, so that
  /// other sites cannot sign a browser in.
  func signIn(_ request: APIRequest) async throws -> APIResponse {
    guard let link = request.fields["keelson-page-link"]?.text,
      let credentials = try await links.credentials(under: link), try await links.remove(link)
    else { throw Self.unauthorizedStatus("this sign-in link has already been used or has expired") }
    let (cookie, key) = (Self.newSecret(), Self.newSecret())
    let secret = DashboardCookie.sessionSecret(cookie: cookie, key: key)
    let owner = String(link.prefix(SessionQuota.ownerLength))
    try await sessions.put(credentials, under: secret, owner: owner, for: Self.sessionSeconds)
    var response = APIResponse(json: ["key": .string(key)])
    response.fields.append(
      DashboardCookie(of: request).setCookieHeader(cookie, seconds: Self.sessionSeconds))
    return response
  }

  func signOut(_ request: APIRequest) async throws -> APIResponse {
    let cookie = DashboardCookie(of: request)
    guard let secret = cookie.sessionSecret else { throw Self.unauthorizedStatus("not signed in") }
    _ = try await sessions.remove(secret)
    return APIResponse(.noContent, HeaderFields([cookie.setCookieHeader("", seconds: 0)]))
  }

  /// Returns the session's credentials. Throws 401 unless the request has the secret of an
  /// unexpired session, of which one half is in a cookie and the other in a header.
  func credentials(of request: APIRequest) async throws -> DashboardCredentials {
    guard let secret = DashboardCookie(of: request).sessionSecret,
      let credentials = try await sessions.credentials(under: secret)
    else {
      throw Self.unauthorizedStatus(
        "the dashboard session has expired or you signed out; run `keelson dashboard` to sign in")
    }
    return credentials
  }

  private static func newSecret() -> String { Hex.encode(SecureRandom.bytes(secretBytes)) }

  private static func unauthorizedStatus(_ message: String) -> APIStatus {
    APIStatus(401, "Unauthorized", message)
  }
}
