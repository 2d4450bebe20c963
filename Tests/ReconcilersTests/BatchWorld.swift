import Base
import JSON
import Objects
import ReconcilerKit

@testable import Reconcilers

/// A test cluster with one Job or CronJob named `j`. Its pods start automatically, and exit only by
/// a `Move`. The clock starts at 2026-09-21T14:13:20Z.
struct BatchWorld {
  var world: World
  let key: ObjectKey

  static let reconcilers: [any Reconciler] = [
    JobReconciler(), CronJobReconciler(), JobTTLReconciler(),
  ]

  /// A test action. One that affects a single pod uses the first active pod by name.
  enum Move {
    case exit(Int64)
    case restarts(Int64)
    case evict
    /// Sets a field of the pod's metadata.
    case mark(String, JSONValue?)
    /// Terminates all deleted pods.
    case stop
    case pass(Int64)
    /// Sets members of the spec, given as JSON without its braces.
    case edit(String)
  }

  /// `spec` is JSON without its braces. The template is added.
  static func manifest(_ kind: Kind, _ spec: String, restartPolicy: JSONValue = "Never")
    -> JSONValue
  {
    let pod: JSONValue = [
      "restartPolicy": restartPolicy, "containers": [["name": "c", "image": "i"]],
    ]
    let path = (kind == .job ? [] : ["jobTemplate", "spec"]) + ["template", "spec"]
    return [
      "apiVersion": "batch/v1", "kind": .string(kind.name),
      "metadata": ["name": "j", "namespace": "a"], "spec": members(spec).setting(path, pod),
    ]
  }

  private static func members(_ text: String) -> JSONValue {
    do { return try JSONValue(parsing: Bytes("{\(text)}")) } catch { preconditionFailure(text) }
  }

  init(_ kind: Kind, _ spec: String, restartPolicy: JSONValue = "Never", restarting: Bool = false) {
    let kinds: [Kind] = [.cronJob, .event, .job, .namespace, .pod]
    world = World(
      Self.reconcilers + [GarbageCollector(kinds: kinds), NamespaceReconciler(kinds: kinds)])
    world.restartsAfterEachWrite = restarting
    key = ObjectKey(kind, namespace: "a", name: "j")
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "a"]])
    world.create(Self.manifest(kind, spec, restartPolicy: restartPolicy))
    settle()
  }

  var status: JSONValue? { world.store[key]?.json["status"] }
  var pods: [StoredObject] { Array(world.store.objects(.pod)) }
  var active: [StoredObject] { pods.filter(\.isActivePod) }

  /// The reasons of the object's Events, in the order in which they were recorded.
  var reasons: [String] {
    world.store.objects(.event).filter { $0.json["involvedObject"]?["name"] == "j" }
      .sorted { $0.modRevision < $1.modRevision }.compactMap { $0.json["reason"]?.string }
  }

  mutating func play(_ moves: [Move]) {
    for move in moves {
      switch move {
      case .exit(let code): end(active[0], code)
      case .restarts(let count): report(active[0], "Running", ["restartCount": .number(count)])
      case .evict:
        var options = DeleteOptions()
        options.disruption = PodDisruptionReason(reason: "EvictionByEvictionAPI", message: "")
        world.apply(WriteStep([.delete(active[0], options)]))
      case .mark(let field, let value):
        world.edit(
          ObjectKey(.pod, namespace: "a", name: active[0].meta.name), ["metadata", field], value)
      case .stop: for pod in pods where pod.meta.isBeingDeleted { end(pod, 137) }
      case .pass(let seconds): world.advanceTime(seconds: seconds)
      case .edit(let text):
        var spec = world.store[key]?.json["spec"]
        for member in Self.members(text).object?.members ?? [] {
          spec = spec?.setting([member.name], member.value)
        }
        world.edit(key, ["spec"], spec)
      }
      settle()
    }
  }

  /// Runs the reconcilers, and simulates nodes that start new pods and remove deleted ones that
  /// have exited.
  mutating func settle() {
    var revision: Int64
    repeat {
      world.runUntilIdle(nodes: false)
      revision = world.revision
      for pod in pods {
        if pod.isActivePod, pod.pod?.node == "" {
          world.apply(WriteStep([.bind(pod: pod, node: "n")]))
        } else if pod.isActivePod, pod.pod?.phase == .pending {
          world.setReady(pod, true)
        } else if pod.meta.isBeingDeleted, pod.meta.finalizers.isEmpty, pod.pod?.isTerminal == true
        {
          world.apply(WriteStep([.delete(pod, DeleteOptions(gracePeriodSeconds: 0))]))
        }
      }
    } while world.revision != revision
  }

  private mutating func end(_ pod: StoredObject, _ code: Int64) {
    let end: JSONValue = ["exitCode": .number(code), "finishedAt": .string(world.now.rfc3339)]
    report(pod, code == 0 ? "Succeeded" : "Failed", ["state": ["terminated": end]])
  }

  private mutating func report(_ pod: StoredObject, _ phase: JSONValue, _ container: JSONValue) {
    var json = pod.json
    json.editMember("status") {
      $0["phase"] = phase
      $0["containerStatuses"] = [container.setting(["name"], "c")]
    }
    world.apply(WriteStep([.updateStatus(from: pod, to: json)]))
  }
}
