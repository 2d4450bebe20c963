import JSON
import Objects
import ReconcilerKit

/// A scenario for one StatefulSet or DaemonSet with a revision history limit of 1.
protocol RollingUpdateScenario: WorkloadScenario {
  static var key: ObjectKey { get }
}

extension RollingUpdateScenario {
  /// Creates the set with the image `app:v1` and these additional spec fields.
  static func createWorkload(_ fields: JSONValue) -> UserAction {
    var spec = AnyKind.WorkloadSpec(value: fields)
    spec.json["selector"] = MetaV1.LabelSelector(app: key.name).value
    spec.template = template(app: key.name)
    spec.revisionHistoryLimit = 1
    return .create(key, ["spec": spec.value])
  }

  /// Changes the template. Pods of the image `broken` never become ready.
  static func rollOut(to image: String) -> UserAction {
    .edit(key, as: AnyKind.Workload.self) { set in
      set.spec.template = template(app: key.name, image: image)
      guard image == "broken" else { return }
      set.spec.template.spec.readinessGates = [.init { $0.conditionType = "example.com/never" }]
    }
  }

  static func waitForReadyPods(_ count: Int) -> UserAction {
    .wait(until: "\(count) pods are ready") { $0.objects(.pod).count(where: \.isServing) >= count }
  }

  /// Rolls out a broken template until it has a pod, and then a working one.
  static func rollOutBrokenTemplate(thenRollTo image: String) -> [UserAction] {
    let wait = UserAction.wait(until: "a pod is broken") { view in
      view.objects(.pod).contains { $0.firstImage == "broken" }
    }
    return [rollOut(to: "broken"), wait, rollOut(to: image)]
  }

  var milestones: [RequiredEvent] {
    [RequiredEvent("a broken pod is deleted") { $0.isDeletion && $0.old?.firstImage == "broken" }]
  }

  /// Returns a message for each status field in `counters` whose value is not `count`, and one if
  /// there are not exactly two ControllerRevisions.
  func differences(of counters: [String], from count: Int, in view: ClusterView) -> [String] {
    guard let set = view[Self.key], case let status = AnyKind.Object(set).status,
      status.observedGeneration == set.meta.generation
    else { return ["the set's last change is not observed"] }
    return counters.filter { status.json[$0]?.int64 != Int64(count) }.map {
      "\($0) is not \(count)"
    }
      + (view.objects(.controllerRevision).count == 2 ? [] : ["there are not two revisions"])
  }
}

extension StoredObject {
  var firstImage: String { CoreV1.Pod(self).spec.containers.first?.image ?? "" }
  var isServing: Bool { pod?.isReady == true && !meta.isBeingDeleted }
}
