import Base
import JSON
import Objects
import ReconcilerKit

@testable import Reconcilers

/// A snapshot of a StatefulSet or DaemonSet named `s`, for table-driven tests.
///
/// Its revisions are `a` (rolled out), `b` (abandoned) and `c` (the current template). A pod is
/// written as three characters: its ordinal or node, its revision, and its state:
///
///     +  ready for a minute    -  no longer ready    x  failed
///     !  ready just now        ?  never ready        ~  being deleted
struct SetScene {
  static let now = WallTime(milliseconds: 1_790_000_000_000)

  var view = ClusterView()
  let set: StoredObject
  private let controller: any RevisionedSetController

  init(_ controller: any RevisionedSetController, spec: JSONValue, pods: String) {
    self.controller = controller
    set = .of(
      Self.manifest(controller.kind, spec).setting(["metadata", "uid"], "uid-s")
        .setting(["spec", "template"], Self.template("c", spec["template"]?["spec"] ?? [:]))
        .setting(["status", "currentRevision"], "s-a"))
    _ = view.put(set)
    for (number, hash) in zip(Int64(1)..., ["a", "b", "c"]) {
      let template = Self.template(hash, spec["template"]?["spec"] ?? [:])
      var revision = ControllerRevision.makeRevision(
        .init(value: template), of: set, hash: hash, number: number)
      revision["apiVersion"] = "apps/v1"
      revision["kind"] = "ControllerRevision"
      _ = view.put(.of(.object(revision)))
    }
    for (number, token) in zip(Int64(1)..., pods.split(separator: " ")) {
      _ = view.put(.of(pod(token.map(String.init)), revision: number))
    }
  }

  static func template(_ image: String, _ spec: JSONValue = [:]) -> JSONValue {
    let spec = spec.setting(["containers"], [["name": "main", "image": .string(image)]])
    return ["metadata": ["labels": ["app": "s"]], "spec": spec]
  }

  static func manifest(_ kind: Kind, _ spec: JSONValue) -> JSONValue {
    let spec = spec.setting(["selector", "matchLabels", "app"], "s").setting(
      ["template"], template("a"))
    return [
      "apiVersion": "apps/v1", "kind": .string(kind.name),
      "metadata": ["name": "s", "namespace": "a"], "spec": spec,
    ]
  }

  static func node(_ name: String, _ spec: JSONValue = [:]) -> JSONValue {
    let meta: JSONValue = ["name": .string(name), "labels": ["rack": .string(name)]]
    return ["apiVersion": "v1", "kind": "Node", "metadata": meta, "spec": spec]
  }

  static func rolling(_ settings: JSONValue, _ spec: JSONValue = [:]) -> JSONValue {
    spec.setting(["updateStrategy", "rollingUpdate"], settings)
  }

  static func time(secondsAgo: Int64) -> JSONValue {
    .string(WallTime(milliseconds: now.milliseconds - secondsAgo * 1000).rfc3339)
  }

  private func pod(_ token: [String]) -> JSONValue {
    let (slot, hash, state) = (token[0], token[1], token[2])
    let isStateful = controller.kind == .statefulSet
    let name = isStateful ? "s-\(slot)" : "s-\(slot)\(hash)"
    let labels = [
      "controller-revision-hash": isStateful ? "s-\(hash)" : hash,
      "apps.kubernetes.io/pod-index": slot, "statefulset.kubernetes.io/pod-name": name,
    ]
    let start = Self.time(secondsAgo: 100)
    let ready: JSONValue = [
      "type": "Ready", "status": ["+", "!", "~"].contains(state) ? "True" : "False",
      "lastTransitionTime": state == "?" ? start : Self.time(secondsAgo: state == "!" ? 0 : 60),
    ]
    var pod = CoreV1.PodTemplateSpec(value: Self.template(hash, ["nodeName": .string(slot)]))
      .makePod(
        named: name, of: set, labels: labels
      ).json
    pod["status"] = [
      "phase": state == "x" ? "Failed" : "Running", "startTime": start, "conditions": [ready],
    ]
    pod.editMember("metadata") { meta in
      meta["creationTimestamp"] = start
      if state == "~" { meta["deletionTimestamp"] = start }
    }
    return .object(pod)
  }

  mutating func edit(pod name: String, _ path: [String], _ value: JSONValue) {
    guard let pod = view[set.keyInSameNamespace(.pod, name)] else {
      preconditionFailure("no \(name)")
    }
    _ = view.put(.of(JSONValue.object(pod.json).setting(path, value)))
  }

  var plan: ReconcilePlan {
    var context = PlanContext(now: Self.now, random: PRNG(seed: 1))
    return controller.plan(for: set, in: view, context: &context)
  }

  /// The pods that the plan creates and deletes, such as `+0c -1a`.
  var podChanges: String {
    func token(_ pod: StoredObject) -> String {
      let slot = pod.pod?.requirements.pinnedNode ?? pod.meta.labels["apps.kubernetes.io/pod-index"]
      return (slot ?? "") + SetWorld.image(of: pod)
    }
    return plan.steps.flatMap(\.intents).compactMap { intent -> String? in
      if case .create(.pod, let json) = intent { return "+" + token(.of(.object(json))) }
      if case .delete(let pod, DeleteOptions()) = intent { return "-" + token(pod) }
      return nil
    }.joined(separator: " ")
  }
}
