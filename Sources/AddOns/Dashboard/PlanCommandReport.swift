import APIServerCore
import JSON
import Registry

/// Serves `POST /page/api/plan`, for `keelson plan` with a kubeconfig.
actor PlanCommandReport {
  /// The maximum number of concurrent requests. Each runs the controllers on a copy of the cluster.
  private static let requestsMax = 2

  private let plan: @Sendable (DashboardRequest) async throws -> JSONValue
  private var requestCount = 0

  init(plan: @escaping @Sendable (DashboardRequest) async throws -> JSONValue) { self.plan = plan }

  func json(for context: DashboardRequest) async throws -> JSONValue {
    try context.requirePermission(AccessAttributes(verb: "get", .path("/openapi/v3")))
    guard requestCount < Self.requestsMax else {
      throw APIStatus(
        429, "TooManyRequests", "\(Self.requestsMax) plans are already in progress; try again later"
      )
    }
    requestCount += 1
    defer { requestCount -= 1 }
    return try await plan(context)
  }
}
