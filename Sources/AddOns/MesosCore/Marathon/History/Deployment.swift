import Base
import JSON
import KubeClientCore

/// A Marathon deployment: one change to the app tree, and the steps that execute it.
///
///     Running -> Succeeded      the tasks of each step, in order, match their definitions
///             -> Cancelled      by a user, or by a forced deployment of one of its apps
struct Deployment: Equatable {
  let number: Int
  let version: WallTime
  /// The new state of each changed app and group. Nil means removal.
  var apps: [PathID: App?] = [:]
  var groups: [PathID: AppGroup?] = [:]
  var steps: [[Action]] = []
  var cancels: [String] = []
  /// The names of the pods to delete when their apps scale down.
  var kills: [String] = []
  var caller = DeploymentRequester()
  var phase = Phase.running
  var stepsDone = 0

  enum Phase: String {
    case running = "Running"
    case succeeded = "Succeeded"
    case cancelled = "Cancelled"
  }

  struct Action: Equatable {
    let kind: Kind
    let app: PathID

    enum Kind: String {
      case start = "StartApplication"
      case scale = "ScaleApplication"
      case restart = "RestartApplication"
      case stop = "StopApplication"
    }

    var json: JSONValue { ["action": .string(kind.rawValue), "app": .optionalString(app)] }
  }

  /// The ID, which is also the object's name. Its leading zeros make kubectl list deployments in
  /// order.
  var id: String {
    "deployment-" + String(repeating: "0", count: max(8 - "\(number)".count, 0)) + "\(number)"
  }

  var changedIDs: Set<PathID> { Set(apps.keys).union(groups.keys) }

  var currentActions: [Action] { steps.dropFirst(stepsDone).first ?? [] }

  var stepsJSON: [JSONValue] { steps.map { ["actions": .array($0.map(\.json))] } }

  /// The representation in `/v2/deployments`.
  var json: JSONValue {
    [
      "id": .string(id), "version": .marathonTimestamp(version),
      "affectedApps": .stringArray(apps.keys.sorted()), "affectedPods": [],
      "steps": .array(stepsJSON), "currentActions": .array(currentActions.map(\.json)),
      "currentStep": .integer(min(stepsDone + 1, steps.count)), "totalSteps": .integer(steps.count),
    ]
  }

  func apply(to tree: inout AppTree) {
    for (id, app) in apps { tree.apps[id] = app }
    for (id, group) in groups { tree.groups[id] = group }
  }
}

extension Deployment {
  /// Creates the deployment for the changes in `draft`. Removed apps stop first, and every other
  /// app is deployed after its dependencies.
  init(number: Int, of draft: AppTreeDraft) throws(MarathonError) {
    self.init(number: number, version: draft.version)
    apps = Self.changes(from: draft.original.apps, to: draft.tree.apps)
    groups = Self.changes(from: draft.original.groups, to: draft.tree.groups)
    let ranks = try draft.tree.dependencyRanks()
    let actions = apps.keys.sorted().map { id in
      switch (draft.original.apps[id], draft.tree.apps[id]) {
      case (_, nil): Action(kind: .stop, app: id)
      case (nil, _): Action(kind: .start, app: id)
      case (let old?, let new?):
        Action(kind: old.taskVersion == new.taskVersion ? .scale : .restart, app: id)
      }
    }
    let byRank = Dictionary(grouping: actions) { $0.kind == .stop ? -1 : ranks[$0.app, default: 0] }
    steps = byRank.sorted { $0.key < $1.key }.map(\.value)
  }

  private static func changes<Value: Equatable>(from old: [PathID: Value], to new: [PathID: Value])
    -> [PathID: Value?]
  {
    let changed = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }
    return Dictionary(uniqueKeysWithValues: changed.map { ($0, new[$0]) })
  }
}
