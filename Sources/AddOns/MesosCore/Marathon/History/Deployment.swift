import Base
import JSON
import KubeClientCore

/// One change of the tree, and the steps that carry it out. This is Marathon's sense of the word.
///
///     Running -> Succeeded      the tasks of each step, one step after another, are as defined
///             -> Cancelled      by a user, or by a forced deployment of one of its apps
struct Deployment: Equatable {
  let number: Int
  let version: WallTime
  /// These have the new state of all that changes. A nil stands for a removal.
  var apps: [PathID: App?] = [:]
  var groups: [PathID: Group?] = [:]
  var steps: [[Action]] = []
  /// The deployments of these ids were cancelled for this one.
  var cancels: [String] = []
  /// The pods of these names are the ones to go as their apps shrink.
  var kills: [String] = []
  var caller = Caller()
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

    var json: JSONValue { ["action": .string(kind.rawValue), "app": .text(app)] }
  }

  /// The id is also the name of the object. Its leading zeros make kubectl list them in order.
  var id: String {
    "deployment-" + String(repeating: "0", count: max(8 - "\(number)".count, 0)) + "\(number)"
  }

  var changedIDs: Set<PathID> { Set(apps.keys).union(groups.keys) }

  var currentActions: [Action] { steps.dropFirst(stepsDone).first ?? [] }

  var stepsJSON: [JSONValue] { steps.map { ["actions": .array($0.map(\.json))] } }

  /// This is the form of `/v2/deployments`.
  var json: JSONValue {
    [
      "id": .string(id), "version": .time(version), "affectedApps": .texts(apps.keys.sorted()),
      "affectedPods": [], "steps": .array(stepsJSON),
      "currentActions": .array(currentActions.map(\.json)),
      "currentStep": .integer(min(stepsDone + 1, steps.count)), "totalSteps": .integer(steps.count),
    ]
  }

  func apply(to tree: inout Tree) {
    for (id, app) in apps { tree.apps[id] = app }
    for (id, group) in groups { tree.groups[id] = group }
  }
}

extension Deployment {
  /// Plans a draft: removed apps stop first, and each other one follows those that it depends on.
  init(number: Int, of draft: Draft) throws(MarathonError) {
    self.init(number: number, version: draft.version)
    apps = Self.changes(from: draft.original.apps, to: draft.tree.apps)
    groups = Self.changes(from: draft.original.groups, to: draft.tree.groups)
    let ranks = try draft.tree.ranks()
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
