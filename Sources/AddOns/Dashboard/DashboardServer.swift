public import APIServer
public import APIServerCore
public import Base
import HTTP
public import JSON
public import Reconcilers
import Registry
public import StoreClient

/// Serves the paths under `/page` in an API server.
///
/// The dashboard reads and changes objects through the Kubernetes API. These routes add what that
/// API lacks.
public struct DashboardServer: DashboardService {
  private let sessions: DashboardSessions
  private let members: MemberStatusCache
  private let certificates: CertificateReport
  private let certificateCheck: CertificateReport.Check
  private let status: StatusCommandReport?
  private let why: WhyCommandReport
  private let plan: PlanCommandReport
  private let keys: StoreKeysReport

  /// `certificateCheck` determines the state of each certificate in `certificates`, which
  /// `/page/api/certificates` returns. `status` returns the output of `keelson status -o json`, and
  /// is nil without a cluster directory. `connect` creates a client for the store member with the
  /// given URLs. `explain` returns the diagnosis of `keelson why`, from the evidence that the user
  /// may read. `plan` returns the output of `keelson plan -o json` for a request's user.
  public init(
    store: StoreClient, certificates: CertificateReport,
    certificateCheck: @escaping CertificateReport.Check,
    status: (@Sendable () async throws -> Bytes)?,
    connect: @escaping @Sendable ([String]) throws -> StoreClient,
    explain: @escaping @Sendable (ExplanationInputs) async throws -> StatusExplanation,
    plan: @escaping @Sendable (DashboardRequest) async throws -> JSONValue
  ) {
    self.plan = PlanCommandReport(plan: plan)
    keys = StoreKeysReport(store: store)
    sessions = DashboardSessions(store: store)
    members = MemberStatusCache(store: store, connect: connect)
    self.certificates = certificates
    self.certificateCheck = certificateCheck
    self.status = status.map(StatusCommandReport.init)
    why = WhyCommandReport(explain: explain)
  }

  public func authenticate(_ request: APIRequest) async throws(APIStatus) -> APIRequest {
    do { return try await sessions.credentials(of: request).applied(to: request) } catch {
      throw Self.apiStatus(of: error)
    }
  }

  public func handle(_ context: DashboardRequest) async -> APIResponse {
    var response: APIResponse
    do { response = try await route(context) } catch {
      response = Self.apiStatus(of: error).response
    }
    for field in DashboardAsset.securityFields { response.fields.append(field) }
    return response
  }

  private func route(_ context: DashboardRequest) async throws -> APIResponse {
    let path = context.target.path
    switch (context.request.method, path) {
    case ("POST", "/page/api/links"): return try await sessions.createLink(context)
    case ("POST", "/page/api/session"): return try await sessions.signIn(context.request)
    case ("DELETE", "/page/api/session"): return try await sessions.signOut(context.request)
    case ("GET", "/page/api/user"):
      return APIResponse(json: try CurrentUserReport.json(for: context))
    case ("GET", "/page/api/why"): return APIResponse(json: try await why.json(for: context))
    case ("POST", "/page/api/plan"): return APIResponse(json: try await plan.json(for: context))
    case ("GET", "/page/api/definitions"):
      return APIResponse(json: try CustomKindsReport.json(for: context))
    case ("GET", "/page/api/keys"): return APIResponse(json: try await keys.json(for: context))
    case ("GET", "/page/api/store"):
      try context.requirePermission(AccessAttributes(verb: "get", .path(path)))
      return APIResponse(json: try await members.statusRows())
    case ("GET", "/page/api/certificates"):
      try context.requirePermission(AccessAttributes(verb: "get", .path(path)))
      return APIResponse(json: try certificates.json(certificateCheck))
    case ("GET", "/page/api/status"):
      try context.requirePermission(AccessAttributes(verb: "get", .path(path)))
      guard let status else {
        throw APIStatus(404, "NotFound", "the cluster status requires the flag --cluster-dir")
      }
      return APIResponse(json: try await status.json())
    case ("GET", "/page"): return APIResponse(StatusCode(rawValue: 301), ["location": "/page/"])
    case ("GET", _), ("HEAD", _):
      guard let file = DashboardAsset(path: path) else { throw APIStatus.noSuchPath }
      return APIResponse(.ok, ["content-type": file.contentType], body: file.content)
    default: throw APIStatus.noSuchPath
    }
  }

  private static func apiStatus(of error: any Error) -> APIStatus {
    error as? APIStatus ?? APIStatus(503, "ServiceUnavailable", "\(error)")
  }
}
