import Base
import ControllerRuntimeCore
import JSON
import KubeClientCore
import ReconcilerKit

@testable import DeliveryCore

/// The objects of the pipeline `shop/web`. The tests simulate the nodes and the workload.
struct PipelineFixture {
  private(set) var cache = ControllerCache()
  /// All writes that the controller has made.
  private(set) var history: [APIWrite] = []
  /// If set, plans are interrupted at random, as if the controller were killed.
  var crashRandom: PRNG?
  private let collections = PipelineController().collections
  private let workloads: WatchedCollection

  init(_ changes: JSONValue = [:]) {
    workloads = changes.at("deploy", "kind") == "Rollout" ? .rollouts.optional : .deployments
    for collection in collections { cache.apply(.listed([]), to: collection) }
    let toolbox = BuildToolsImage(image: "tools", nodes: ["n1"], mirror: nil, program: "keelson")
    cache.apply(.changed(toolbox.configMap), to: .buildToolsConfigMaps)
    let spec: JSONValue = [
      "source": ["url": "git://forge/web", "pollSeconds": 1], "deploy": ["name": "web"],
      "tests": [["name": "unit"]], "notify": ["phases": ["Failed"]],
    ]
    change(Pipeline.collection, "web", ["spec": spec.merging(changes)])
    setImage("old")
  }

  var image: String? { workload.map { DeployTarget($0) }?.image(of: "main") }
  var releases: [Release] { cache.objects(of: Release.collection).map(Release.init) }
  var phases: [ReleasePhase] { releases.map(\.status.phase) }
  private var workload: JSONValue? { cache.objects(of: workloads).first }

  mutating func push(_ commit: String) { finishJobs("web-watch", results: ["watch": commit]) }

  mutating func build(_ release: String) {
    finishJobs(
      "\(release)-build", results: ["fetch": "c0\nAda\nMend", "build": "image-of-\(release)"])
  }

  mutating func deliver(_ release: String) {
    build(release)
    finishJobs("\(release)-test")
    finishJobs("\(release)-deliver")
  }

  /// Terminates the pod of each Job whose name has the prefix.
  mutating func finishJobs(_ prefix: String, code: JSONValue = 0, results: [String: String] = [:]) {
    let statuses: [JSONValue] = results.map {
      ["name": .string($0), "state": ["terminated": ["exitCode": code, "message": .string($1)]]]
    }
    let status: JSONValue = [
      "phase": code == 0 ? "Succeeded" : "Failed", "containerStatuses": .array(statuses),
    ]
    for job in cache.objects(of: .jobs) {
      guard let name = APIObjectReference(of: job)?.name, name.hasPrefix(prefix) else { continue }
      change(.pods, name, job.ownerMetadata.merging(["status": status]))
    }
  }

  mutating func setImage(_ image: JSONValue, status: JSONValue = .null) {
    let pod: JSONValue = ["spec": ["containers": [["name": "main", "image": image]]]]
    change(workloads, "web", ["spec": ["replicas": 1, "template": pod], "status": status])
  }

  mutating func finishRollout() {
    let status: JSONValue = [
      "observedGeneration": workload?.at("metadata", "generation") ?? .null, "phase": "Healthy",
      "replicas": 1, "updatedReplicas": 1, "availableReplicas": 1,
    ]
    change(workloads, "web", ["status": status])
  }

  /// Merges the fields into an object, and runs the controller until it is idle.
  mutating func change(_ collection: WatchedCollection, _ name: String, _ fields: JSONValue) {
    merge(fields, into: name, of: collection)
    for _ in 0..<1000 {
      var controller = PipelineController()
      var plans: [String: [APIWrite]] = [:]
      for object in collections.flatMap({ cache.view.objects($0.storeKind) }) {
        for key in controller.keysToReconcile(old: nil, new: object, in: cache) {
          plans.merge(controller.reconcile(key, in: cache, now: WallTime(milliseconds: 0)).plans) {
            $1
          }
        }
      }
      if plans.values.allSatisfy(\.isEmpty) { return }
      for (_, plan) in plans.sorted(by: { $0.key < $1.key }) {
        let count = (crashRandom?.next()).map { Int($0 % 4) } ?? plan.count
        for write in plan.prefix(count) { perform(write) }
      }
    }
    preconditionFailure("the controller does not come to rest")
  }

  private mutating func perform(_ write: APIWrite) {
    history.append(write)
    for collection in collections {
      let root = collection.objectReference(of: "", in: "shop").collectionPath
      guard write.path.hasPrefix(root) else { continue }
      let name =
        APIObjectReference(of: write.body)?.name ?? String(write.path.dropFirst(root.count + 1))
      switch write.method {
      case "PUT": cache.apply(.changed(write.body), to: collection)
      case "DELETE":
        cache.apply(
          .removed(collection.objectReference(of: name, in: "shop").makeObject()), to: collection)
      default: merge(write.body, into: name, of: collection)
      }
    }
  }

  private mutating func merge(_ fields: JSONValue, into name: String, of kind: WatchedCollection) {
    let old =
      cache.object(of: kind, named: name, in: "shop")
      ?? kind.objectReference(of: name, in: "shop").makeObject()
    let increment: Int64 = fields.at("spec").isNull ? 0 : 1
    let generation = JSONValue.integer((old.at("metadata", "generation").int64 ?? 0) + increment)
    let stamp: JSONValue = ["metadata": ["uid": .string(name), "generation": generation]]
    cache.apply(.changed(old.merging(fields).merging(stamp)), to: kind)
  }
}
