import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// A Deployment of three pods that read a ConfigMap and a Secret. A pod never becomes ready if its
/// image, color or password is in `broken`.
private struct ConfiguredDeployment {
  var world: World
  var broken: Set<String> = ["bad"]
  static let web = ObjectKey(.deployment, namespace: "a", name: "web")
  static let paint = ObjectKey(.configMap, namespace: "a", name: "paint")

  /// With an even seed, the reconcilers restart after every write.
  init(_ seed: UInt64, options: [String], strategy: JSONValue = [:]) {
    world = World([DeploymentReconciler(), ReplicaSetReconciler()], seed: seed)
    world.restartsAfterEachWrite = seed % 2 == 0
    func create(_ kind: Kind, _ name: JSONValue, _ field: String, _ value: JSONValue) -> WriteStep {
      var json = JSONObject()
      json["metadata"] = ["name": name, "namespace": "a"]
      json[field] = value
      return WriteStep([.create(kind, json)])
    }
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "a"]])
    world.runUntilIdle()
    world.apply(create(.configMap, "paint", "data", ["key": "red"]))
    world.apply(create(.secret, "db", "data", ["key": "AAAA"]))
    let pod: JSONValue = [
      "containers": Self.containers("v1"),
      "volumes": [["name": "v", "configMap": ["name": "paint"]]],
    ]
    let spec: JSONValue = [
      "replicas": 3, "selector": ["matchLabels": ["app": "web"]], "strategy": strategy,
      "revisionHistoryLimit": 1, "template": ["metadata": ["labels": ["app": "web"]], "spec": pod],
    ]
    world.apply(create(.deployment, "web", "spec", spec))
    for name in options { setOption(name) }
    _ = pods()
  }

  private static func containers(_ image: JSONValue) -> JSONValue {
    [["name": "c", "image": image, "envFrom": [["secretRef": ["name": "db"]]]]]
  }

  mutating func setOption(_ name: String, _ value: JSONValue? = "true") {
    world.edit(Self.web, ["metadata", "annotations", "keelson.dev/\(name)"], value)
  }

  mutating func set(image: JSONValue) {
    world.edit(Self.web, ["spec", "template", "spec", "containers"], Self.containers(image))
  }

  mutating func set(colour: JSONValue) { world.edit(Self.paint, ["data", "key"], colour) }

  /// Advances the clock, runs until idle, and counts the pods by their image and configuration.
  mutating func pods(after seconds: Int64 = 0) -> [String: Int] {
    world.advanceTime(seconds: seconds)
    world.runUntilIdle(nodes: false)
    while let pod = world.store.objects(.pod).first(where: {
      $0.pod?.isReady == false && broken.isDisjoint(with: parts(of: $0))
    }) {
      world.setReady(pod, true)
      world.runUntilIdle(nodes: false)
    }
    #expect(world.rejections.isEmpty)
    let all = world.store.objects(.pod).map { (parts(of: $0).joined(separator: " "), 1) }
    return Dictionary(all, uniquingKeysWith: +)
  }

  func parts(of pod: StoredObject) -> [String] {
    let sources = PodConfigSources.allSourceKeys(of: CoreV1.Pod(pod).spec, in: "a")
    let data = sources.map { world.store[$0]?.json["data"]?["key"] }
    return ([pod.json["spec"]?["containers"]?[0]?["image"]] + data).compactMap { $0?.string }
  }

  var reverts: Int { world.store.objects(.event).count { $0.json["reason"] == "RolloutReverted" } }
}

@Suite struct `Rollout options` {
  let rolls = "rollout-on-change"
  let reverts = "revert-on-failure"
  let red = "v1 red AAAA"

  @Test(arguments: 1...2 as ClosedRange<UInt64>)
  func `an annotation can override the share of replicas that each ReplicaSet gets`(
    seed: UInt64
  ) throws {
    var app = ConfiguredDeployment(seed, options: ["strategy"])
    if app.world.store[ObjectKey(.namespace, name: "kube-system")] == nil {
      app.world.create([
        "apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "kube-system"],
      ])
    }
    app.world.create([
      "apiVersion": "v1", "kind": "ConfigMap",
      "metadata": ["name": "deployment-steering", "namespace": "kube-system"],
    ])
    app.setOption("steering", #"{"version": 1, "percents": {"of-another-cluster": 100}}"#)
    #expect(app.pods() == [red: 3])
    app.set(image: "v2")
    #expect(app.pods() == [red: 3])
    let sizes = app.world.store.objects(.replicaSet).compactMap(OwnedReplicaSet.init)
      .map { #""\#($0.hash)": \#($0.isActive ? 100 : 25)"# }.joined(separator: ",")
    app.setOption("steering", .string(#"{"version": 1, "percents": {\#(sizes)}}"#))
    #expect(app.pods(after: 1000) == [red: 3, "v2 red AAAA": 1])
    app.world.edit(ConfiguredDeployment.web, ["spec", "replicas"], 5)
    #expect(app.pods() == [red: 5, "v2 red AAAA": 2])
    let overrideSwitch = try #require(app.world.store[DeploymentRollout.replicaOverrideSwitch])
    app.world.apply(WriteStep([.delete(overrideSwitch, DeleteOptions())]))
    #expect(app.pods() == ["v2 red AAAA": 5])
  }

  @Test(arguments: 1...2 as ClosedRange<UInt64>)
  func `changed configuration goes to a canary pod, then to all pods, and can be undone`(
    seed: UInt64
  ) {
    var app = ConfiguredDeployment(seed, options: [rolls])
    let first = app.world.store[ConfiguredDeployment.web]?.json["spec"]?["template"]
    #expect(first?["spec"]?["volumes"]?[0]?["configMap"]?["name"] == "paint")
    #expect(app.world.store.objects(.replicaSet).count == 1)
    app.set(colour: "blue")
    #expect(app.pods() == [red: 3, "v1 blue AAAA": 1])
    for count in [1, 8, 3] {
      app.world.edit(ConfiguredDeployment.web, ["spec", "replicas"], .number(Int64(count)))
      #expect(app.pods() == [red: count, "v1 blue AAAA": 1])
    }
    #expect(app.pods(after: 9) == [red: 3, "v1 blue AAAA": 1])
    #expect(app.pods(after: 1) == ["v1 blue AAAA": 3])
    app.world.edit(ConfiguredDeployment.web, ["spec", "template"], first)
    app.world.edit(ConfiguredDeployment.paint, ["metadata", "labels", "is"], "no-data")
    #expect(app.pods() == [red: 3])
    app.world.edit(ObjectKey(.secret, namespace: "a", name: "db"), ["data", "key"], "BBBB")
    #expect(app.pods() == [red: 3, "v1 red BBBB": 1])
    app.world.delete(ConfiguredDeployment.paint)
    #expect(app.pods(after: 10) == ["v1 red BBBB": 3])
  }

  @Test(arguments: [0, 1, 3] as [Int64])
  func `a new canary replaces the old one, and unused ConfigMap copies are deleted`(surge: Int64) {
    let bounds: JSONValue = ["maxSurge": .number(surge), "maxUnavailable": 2]
    var app = ConfiguredDeployment(
      UInt64(surge), options: [rolls], strategy: ["rollingUpdate": bounds])
    _ = app.pods(after: 10)
    for colour in ["bad", "green", "blue"] {
      app.set(colour: .string(colour))
      #expect(app.pods() == [red: surge == 0 ? 2 : 3, "v1 \(colour) AAAA": 1])
    }
    app.set(colour: "red")
    #expect(app.pods() == [red: 3])
    let colours = app.world.store.objects(.configMap).compactMap { $0.json["data"]?["key"]?.string }
    #expect(colours.sorted() == ["blue", "red", "red"])
    app.setOption(rolls, nil)
    app.world.edit(ConfiguredDeployment.web, ["spec", "revisionHistoryLimit"], 0)
    #expect(app.pods() == [red: 3])
    #expect(app.world.store.objects(.configMap).map(\.meta.name) == ["paint"])
  }

  @Test(arguments: 1...2 as ClosedRange<UInt64>)
  func `a canary that keeps crashing is reverted with its configuration`(seed: UInt64) throws {
    var app = ConfiguredDeployment(seed, options: [rolls, reverts])
    app.set(colour: "bad")
    #expect(app.pods() == [red: 3, "v1 bad AAAA": 1])
    _ = app.pods(after: 590)
    for isReady in [true, false] {
      let canary = app.world.store.objects(.pod).first { app.parts(of: $0).contains("bad") }
      app.world.setReady(try #require(canary), isReady)
      #expect(app.pods(after: 1).count == 2)
    }
    #expect(app.pods(after: 10) == [red: 3])
    #expect(app.pods(after: 700) == [red: 3])
    #expect(app.reverts == 1)
  }

  @Test(arguments: 1...2 as ClosedRange<UInt64>)
  func `a recreated Deployment adopts its orphaned pods and configuration copies`(seed: UInt64)
    throws
  {
    var app = ConfiguredDeployment(seed, options: [rolls])
    let pods = app.world.store.objects(.pod).map(\.meta.uid)
    let old = try #require(app.world.store[ConfiguredDeployment.web])
    app.world.delete(ConfiguredDeployment.web)
    for dependent in app.world.store.dependents(of: old.meta.uid) {
      app.world.edit(try #require(dependent.objectKey), ["metadata", "ownerReferences"], nil)
    }
    app.world.runUntilIdle(nodes: false)
    let meta: JSONValue = [
      "name": "web", "namespace": "a", "annotations": ["keelson.dev/rollout-on-change": "true"],
    ]
    app.world.create(
      JSONValue.object(old.json).setting(["metadata"], meta)
        .setting(["spec", "template", "metadata", "annotations"], nil))
    #expect(app.pods(after: 10) == [red: 3])
    #expect(app.world.store.objects(.pod).map(\.meta.uid) == pods)
    #expect(app.world.store.objects(.secret).map { $0.meta.controller != nil } == [false, true])
  }

  @Test func `a revision whose ConfigMap copy is lost is not reverted to, and an undo warns`()
    throws
  {
    var app = ConfiguredDeployment(1, options: [rolls, reverts])
    let first = app.world.store[ConfiguredDeployment.web]?.json["spec"]?["template"]
    let copy = try #require(app.world.store.objects(.configMap).last?.objectKey)
    app.set(colour: "bad")
    _ = app.pods()
    app.world.delete(copy)
    _ = app.pods(after: 700)
    #expect(app.reverts == 0)
    app.world.edit(ConfiguredDeployment.web, ["spec", "template"], first)
    _ = app.pods()
    #expect(app.world.store.objects(.event).count { $0.json["reason"] == "CopyLost" } == 1)
  }

  @Test(arguments: 1...4 as ClosedRange<UInt64>)
  func `an automatic revert returns to the last complete revision, and never loops`(seed: UInt64) {
    var app = ConfiguredDeployment(
      seed, options: [], strategy: seed > 2 ? ["type": "Recreate"] : [:])
    app.broken.insert("worse")
    app.setOption(reverts)
    let rounds: [(images: [JSONValue], end: String)] = [
      (["bad"], "v1"), (["bad"], "v1"), (["v2", "bad", "worse"], "v2"),
    ]
    for round in rounds {
      for image in round.images {
        app.set(image: image)
        _ = app.pods()
      }
      #expect(app.pods(after: 602) == ["\(round.end) red AAAA": 3])
    }
    app.set(image: "bad")
    _ = app.pods()
    app.broken.insert("v2")
    for pod in app.world.store.objects(.pod) { app.world.setReady(pod, false) }
    for _ in 0..<4 { _ = app.pods(after: 602) }
    #expect(app.reverts == 4)
  }

  @Test func `ConfigMap and Secret references are redirected to copies, except for credentials`()
    throws
  {
    let text = """
      {"metadata": {"annotations": {"keelson.dev/configuration": "ConfigMap/c=c2,=/,Secret/s=s2"}},
       "spec": {"imagePullSecrets": [{"name": "s"}],
        "initContainers": [{"envFrom": [{"configMapRef": {"name": "c#"}}, {"secretRef": {"name": "s#"}}]}],
        "containers": [{"name": "c", "env": [{"valueFrom": {"configMapKeyRef": {"name": "c#"}}},
          {"valueFrom": {"secretKeyRef": {"name": "s#"}}}, {"name": "s"}]}],
        "volumes": [{"configMap": {"name": "c#"}}, {"secret": {"secretName": "s#"}},
          {"secret": {"secretName": "c"}}, {"configMap": {"name": "kube-root-ca.crt"}},
          {"projected": {"sources": [{"configMap": {"name": "c#"}}, {"secret": {"name": "s#"}}]}}]}}
      """
    let template = try JSONValue(parsing: Bytes(text.replacing("#", with: "")))
    let pinned = try JSONValue(parsing: Bytes(text.replacing("#", with: "2")))
    #expect(PinnedConfigCopies.substitutingPinnedCopies(.init(value: template)).value == pinned)
    let sources = PinnedConfigCopies.pinnableSources(of: .init(value: template)).map(\.description)
    #expect(sources == ["ConfigMap/c", "Secret/s", "Secret/c"])
  }
}
