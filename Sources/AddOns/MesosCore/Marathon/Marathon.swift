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
  private var view: ClusterView
  private var told: Report?

  /// `defaultImage` fetches artifacts, and runs an app that names no image.
  public init(defaultImage: String) { view = ClusterView(defaultImage: defaultImage) }

  public mutating func reconcile(_ key: WorkKey, in cache: ObjectCache, now: WallTime)
    -> ControllerStep
  {
    view.observe(cache)
    return view.reconcile()
  }

  /// Decides on a request. The writes of one answer must be in the cache before the next change.
  public mutating func answer(_ request: Request, from cache: ObjectCache, now: WallTime)
    -> MarathonResponse
  {
    view.observe(cache)
    if let damage = view.damage { return MarathonResponse(.serviceUnavailable, message: damage) }
    do {
      var answer = try Call(request: request, view: view, now: now).answer()
      if request.flag("dryRun") == true { answer.writes = [] }
      return answer
    } catch {
      return MarathonResponse(error.body, status: error.status)
    }
  }

  /// Returns the events since the last call of this function.
  public mutating func takeEvents(now: WallTime) -> [Event] {
    let report = Report(view: view, now: now)
    defer { told = report }
    return told.map(report.events) ?? []
  }
}
