import Base
import Benchmark
import JSON
import Linux
import Objects
import ReconcilerKit
import Reconcilers

/// Times the scheduling algorithm without I/O: indexing new pods, planning them and indexing the
/// binds.
struct PlannerRate {
  /// The scheduling constraints of the pods in a run.
  enum Template: String, CaseIterable {
    case plain = "no constraints"
    case spread = "zone topology spread"
    case antiAffinity = "pod anti-affinity"
  }

  private let scheduler = Scheduler()
  private var view = ClusterView()
  private var context = PlanContext(now: Machine.wallTime(), random: PRNG(seed: 1))
  private var revision: Int64 = 0
  private var elapsed = Duration.zero

  private static let podsPerPlan = 500

  /// Prints the time per pod with a tenth of the nodes and with all. Returns whether all pods were
  /// scheduled.
  static func report(nodes: Int, pods: Int) throws -> Bool {
    printLine("scheduling algorithm only, with all pods from one template")
    var hasPassed = true
    for template in Template.allCases {
      for share in [10, 1] {
        let (nodes, pods) = (max(1, nodes / share), max(1, pods / share))
        var rate = try PlannerRate(nodes: nodes)
        hasPassed = try rate.schedule(pods, of: template) && hasPassed
        let perPod = seconds(rate.elapsed) / Double(pods)
        printLine(
          "  \(padded(template.rawValue, 20)) \(pods) pods on \(nodes) nodes: "
            + "\(decimal(perPod * 1e6, 1)) us per pod, \(Int(1 / perPod)) pods/s")
      }
    }
    return hasPassed
  }

  private init(nodes: Int) throws {
    put(ObjectKey(.namespace, name: "default"), try BenchObjects.namespace("default"))
    for number in 0..<nodes {
      let labels: JSONValue = [
        "kubernetes.io/hostname": .string("n\(number)"),
        "topology.kubernetes.io/zone": .string("zone-\(number % 3)"),
      ]
      let node: JSONValue = [
        "metadata": ["name": .string("n\(number)"), "labels": labels],
        "status": ["allocatable": ["cpu": "8", "memory": "32Gi", "pods": "110"]],
      ]
      put(ObjectKey(.node, name: "n\(number)"), node.object ?? JSONObject())
    }
    context.index = scheduler.makeIndex(of: view)
  }

  private mutating func schedule(_ count: Int, of template: Template) throws -> Bool {
    for first in stride(from: 0, to: count, by: Self.podsPerPlan) {
      for number in first..<min(count, first + Self.podsPerPlan) {
        var pod = try BenchObjects.pod(number, in: "default")
        pod.editMember("metadata") { $0["uid"] = .string("uid-\(number)") }
        pod.editMember("spec") { Self.add(template, to: &$0) }
        put(ObjectKey(.pod, namespace: "default", name: "pod-\(number)"), pod)
      }
      let start = Machine.now()
      let plan = scheduler.reconcile(.everything, in: view, context: &context)
      elapsed += Machine.now() - start
      for case .bind(let pod, let node) in plan.steps.flatMap(\.intents) {
        var bound = pod.json
        bound.editMember("spec") { $0["nodeName"] = .string(node) }
        if let key = pod.objectKey { put(key, bound) }
      }
    }
    return view.pods(onNode: "").isEmpty && view.objects(.pod).count == count
  }

  private static func add(_ template: Template, to spec: inout JSONObject) {
    let selector: JSONValue = ["matchLabels": ["app": "bare"]]
    switch template {
    case .plain: break
    case .spread:
      spec["topologySpreadConstraints"] = [
        [
          "maxSkew": 1, "topologyKey": "topology.kubernetes.io/zone",
          "whenUnsatisfiable": "DoNotSchedule", "labelSelector": selector,
        ]
      ]
    case .antiAffinity:
      let term: JSONValue = ["labelSelector": selector, "topologyKey": "kubernetes.io/hostname"]
      let preferences: JSONValue = [["weight": 100, "podAffinityTerm": term]]
      spec["affinity"] = [
        "podAntiAffinity": ["preferredDuringSchedulingIgnoredDuringExecution": preferences]
      ]
    }
  }

  /// Stores an object. Only the index update is timed, because informers maintain the view.
  private mutating func put(_ key: ObjectKey, _ json: JSONObject) {
    revision += 1
    let object = StoredObject(
      key: .object(key), json: json, createRevision: view[key]?.createRevision ?? revision,
      modRevision: revision)
    let old = view.put(object)
    let start = Machine.now()
    context.index?.update(old: old, new: object, in: view)
    elapsed += Machine.now() - start
  }
}
