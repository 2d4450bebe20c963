public import Base
public import ControllerRuntimeCore
import HTTP
public import KubeClientCore
public import ReconcilerKit

/// Marathon's v2 API over the objects of one namespace.
///
///     request -> Call -> Draft -> Deployment, stored as one object -> History
///     History -> Workload (a Deployment, a Service, claims) -> pods -> AppTask -> Report, Event
///
/// A call only stores a deployment. The controller carries it out, and so goes on after a restart.
public struct Marathon: Controller {
  public static let namespace = "marathon"

  public let collections: [FollowedCollection] = [
    .history, .workloads, .services, .claims, .taskPods,
  ]
  private var view: MarathonView
  private var lastReport: MarathonReport?

  /// `defaultImage` fetches artifacts, and runs an app that names no image.
  public init(defaultImage: String) { view = MarathonView(defaultImage: defaultImage) }

  public mutating func reconcile(_ key: WorkKey, in cache: ControllerCache, now: WallTime)
    -> ControllerStep
  {
    view.observe(cache)
    return view.reconcile()
  }

  /// Decides on a request. The writes of one answer must be in the cache before the next change.
  public mutating func response(
    _ request: MarathonRequest, from cache: ControllerCache, now: WallTime
  )
    -> MarathonResponse
  {
    view.observe(cache)
    if let corruption = view.corruption {
      return MarathonResponse(.serviceUnavailable, message: corruption)
    }
    do {
      var response = try MarathonCall(request: request, view: view, now: now).handle()
      if request.flag("dryRun") == true { response.writes = [] }
      return response
    } catch {
      return MarathonResponse(error.body, status: error.status)
    }
  }

  /// Returns the events since the last call of this function.
  public mutating func takeEvents(now: WallTime) -> [MarathonEvent] {
    let report = MarathonReport(view: view, now: now)
    defer { lastReport = report }
    return lastReport.map(report.events) ?? []
  }
}
