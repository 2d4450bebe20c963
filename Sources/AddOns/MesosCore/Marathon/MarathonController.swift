public import Base
public import ControllerRuntimeCore
import HTTP
public import KubeClientCore
public import ReconcilerKit

/// Marathon's v2 API over the objects of one namespace.
///
///     request -> MarathonRequestHandler -> AppTreeDraft -> Deployment -> DeploymentHistory
///     DeploymentHistory -> AppWorkload -> pods -> AppTask -> MarathonJSONRenderer, MarathonEvent
///
/// A request only stores one Marathon deployment. The controller executes it, also after a restart.
public struct MarathonController: Controller {
  public static let namespace = "marathon"

  public let collections: [WatchedCollection] = [
    .history, .workloads, .services, .claims, .taskPods,
  ]
  private var snapshot: MarathonSnapshot
  private var lastReport: MarathonJSONRenderer?

  public init(defaultImage: String) { snapshot = MarathonSnapshot(defaultImage: defaultImage) }

  public mutating func reconcile(_ key: WorkKey, in cache: ControllerCache, now: WallTime)
    -> ReconcileResult
  {
    snapshot.updateFromCache(cache)
    return snapshot.reconcile()
  }

  /// Handles an API request. `cache` must include the writes of all earlier responses.
  public mutating func handleRequest(
    _ request: MarathonRequest, from cache: ControllerCache, now: WallTime
  ) -> MarathonResponse {
    snapshot.updateFromCache(cache)
    if let corruption = snapshot.corruption {
      return MarathonResponse(.serviceUnavailable, message: corruption)
    }
    do {
      var response = try MarathonRequestHandler(request: request, snapshot: snapshot, now: now)
        .handle()
      if request.booleanParameter("dryRun") == true { response.writes = [] }
      return response
    } catch {
      return MarathonResponse(error.body, status: error.status)
    }
  }

  /// Returns the events since the last call of this function.
  public mutating func takeEvents(now: WallTime) -> [MarathonEvent] {
    let report = MarathonJSONRenderer(snapshot: snapshot, now: now)
    defer { lastReport = report }
    return lastReport.map(report.events) ?? []
  }
}
