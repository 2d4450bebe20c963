import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// All reconcilers run on a namespace with N applications, and with ten times as many. The cost of
/// one change is counted, not timed, so a scan of a collection fails on any machine.
@Suite struct `The cost of a change does not grow with the namespace` {
  private struct Cluster {
    var scenario = NodeScenario(
      BuiltInReconcilers.controllerManagerReconcilers() + BuiltInReconcilers.schedulerReconcilers())

    /// The number of nodes grows with the applications, as in a real cluster.
    init(applications: Int) throws {
      for node in 0..<applications / 10 {
        scenario.startAgent("n\(node)", nodeReport().setting(["expandsServiceLinks"], true))
      }
      try scenario.create(podObject("bare"))
      for number in 0..<applications { try deploy("app-\(number)") }
    }

    mutating func deploy(_ name: String) throws {
      let labels: JSONValue = ["chart": "server", "instance": .string(name)]
      let selector: JSONValue = ["matchLabels": labels]
      let pod: JSONValue = [
        "containers": [["name": "c", "image": "a:1"]],
        "volumes": [["name": "settings", "configMap": ["name": .string(name)]]],
      ]
      let template: JSONValue = ["metadata": ["labels": labels], "spec": pod]
      try create(.configMap, name, ["data": ["a": "1"]])
      try create(.service, name, ["spec": ["selector": labels, "ports": [["port": 80]]]])
      try create(.podDisruptionBudget, name, ["spec": ["selector": selector, "minAvailable": 1]])
      try create(.networkPolicy, name, ["spec": ["podSelector": selector]])
      try create(.deployment, name, ["spec": ["selector": selector, "template": template]])
      run()
    }

    mutating func create(_ kind: Kind, _ name: String, _ content: JSONValue) throws {
      let json = content.setting(["metadata"], ["name": .string(name), "namespace": "default"])
      try scenario.applyAsUser(.create(kind, json.object ?? JSONObject()))
    }

    mutating func edit(_ kind: Kind, _ name: String, _ path: [String], _ value: JSONValue) throws {
      let old = try #require(scenario.view[ObjectKey(kind, namespace: "default", name: name)])
      let new = JSONValue.object(old.json).setting(path, value)
      try scenario.applyAsUser(.update(from: old, to: new.object ?? JSONObject()))
      run()
    }

    mutating func delete(_ kind: Kind, _ name: String) throws {
      let old = try #require(scenario.view[ObjectKey(kind, namespace: "default", name: name)])
      try scenario.applyAsUser(.delete(old, DeleteOptions()))
      run()
    }

    /// Settles the reconcilers, and acts as the nodes: they start new pods and stop deleted ones.
    mutating func run() {
      repeat {
        scenario.runUntilIdle()
        for intent in scenario.committed.flatMap(\.intents) {
          guard case .put(.desiredPod(let node, let uid), let pod, _) = intent,
            let desired = scenario.view[.desiredPod(node: node, uid: uid)]
          else { continue }
          let runs = pod["metadata"]?["deletionTimestamp"] == nil
          let address = JSONValue.string(
            "10.0.\(scenario.revision / 250 % 250).\(scenario.revision % 250)")
          let report = podReport(
            runs ? "Running" : "Succeeded", ready: runs ? "True" : "False",
            revision: desired.modRevision, running: runs,
            more: ["podIP": address, "podIPs": [["ip": address]]])
          scenario.put(.actualPod(node: node, uid: uid), report)
        }
      } while !scenario.committed.isEmpty
    }

    func readyEndpoints(of name: String) -> Int {
      scenario.view[ObjectKey(.endpoints, namespace: "default", name: name)]?
        .json["subsets"]?[0]?["addresses"]?.array?.count ?? 0
    }
  }

  /// Returns the objects visited and the bytes written by each kind of change.
  private func costs(applications: Int) throws -> [(change: String, cost: NodeScenario.Cost)] {
    var cluster = try Cluster(applications: applications)
    var costs: [(change: String, cost: NodeScenario.Cost)] = []
    // The order of plans is random, so each change is repeated to even that out.
    let names = (0..<5).map { "new-\($0)" }
    func measure(_ change: String, endpoints: Int, _ body: (inout Cluster, String) throws -> Void)
      throws
    {
      _ = cluster.scenario.resetCost()
      for name in names { try body(&cluster, name) }
      costs.append((change, cluster.scenario.resetCost()))
      #expect(names.allSatisfy { cluster.readyEndpoints(of: $0) == endpoints }, "\(change)")
    }
    try measure("deploy", endpoints: 1) { try $0.deploy($1) }
    try measure("scale", endpoints: 3) { try $0.edit(.deployment, $1, ["spec", "replicas"], 3) }
    try measure("configure", endpoints: 3) { try $0.edit(.configMap, $1, ["data", "a"], "2") }
    try measure("roll out", endpoints: 3) {
      try $0.edit(.deployment, $1, ["spec", "template", "metadata", "annotations"], ["v": "2"])
    }
    try measure("delete", endpoints: 0) { try $0.delete(.deployment, $1) }
    #expect(cluster.scenario.rejections.isEmpty)
    return costs
  }

  @Test func `the cost of a free volume does not grow with the pending claims`() throws {
    let visits = try [20, 200].map { claims in
      var cluster = try Cluster(applications: 0)
      let spec: JSONValue = ["accessModes": ["ReadWriteOnce"], "storageClassName": "static"]
      let size: JSONValue = ["storage": "1Gi"]
      for number in 0..<claims {
        try cluster.create(
          .persistentVolumeClaim, "c\(number)",
          ["spec": spec.setting(["resources"], ["requests": size])])
      }
      cluster.run()
      _ = cluster.scenario.resetCost()
      let volume: JSONValue = [
        "metadata": ["name": "v"],
        "spec": spec.setting(["capacity"], size).setting(["hostPath"], ["path": "/v"]),
      ]
      try cluster.scenario.applyAsUser(.create(.persistentVolume, try #require(volume.object)))
      cluster.run()
      let visits = cluster.scenario.resetCost().visits
      let phases = cluster.scenario.view.objects(.persistentVolumeClaim).map {
        $0.json["status"]?["phase"]
      }
      #expect(phases.count { $0 == "Bound" } == 1)
      return visits
    }
    #expect(visits[1] * 10 <= visits[0] * 13, "\(visits)")
  }

  @Test func `the cost of a claim does not grow with the free volumes`() throws {
    let visits = try [40, 400].map { volumes in
      var cluster = try Cluster(applications: 0)
      let spec: JSONValue = ["accessModes": ["ReadWriteOnce"], "storageClassName": "static"]
      let size: JSONValue = ["storage": "1Gi"]
      for number in 0..<volumes {
        let volume: JSONValue = [
          "metadata": ["name": .string("v\(number)")],
          "spec": spec.setting(["capacity"], size).setting(["hostPath"], ["path": "/v"]),
        ]
        try cluster.scenario.applyAsUser(.create(.persistentVolume, try #require(volume.object)))
      }
      cluster.run()
      _ = cluster.scenario.resetCost()
      try cluster.create(
        .persistentVolumeClaim, "c", ["spec": spec.setting(["resources"], ["requests": size])])
      cluster.run()
      let visits = cluster.scenario.resetCost().visits
      let claim = cluster.scenario.view.objects(.persistentVolumeClaim).first
      #expect(claim?.json["status"]?["phase"] == "Bound")
      return visits
    }
    #expect(visits[1] * 10 <= visits[0] * 13, "\(visits)")
  }

  @Test func `the cost of deleting a namespace is linear in its objects`() throws {
    let visits = try [20, 200].map { count in
      var scenario = NodeScenario([NamespaceReconciler()])
      let namespace = ObjectKey(.namespace, name: "a")
      let manifest: JSONValue = ["metadata": ["name": "a"]]
      try scenario.applyAsUser(.create(.namespace, try #require(manifest.object)))
      for number in 0..<count {
        let held: JSONValue = [
          "metadata": ["name": .string("c\(number)"), "namespace": "a", "finalizers": ["a.test/b"]]
        ]
        try scenario.applyAsUser(.create(.configMap, try #require(held.object)))
      }
      scenario.runUntilIdle()
      _ = scenario.resetCost()
      let active = try #require(scenario.view[namespace])
      try scenario.applyAsUser(.delete(active, DeleteOptions()))
      scenario.runUntilIdle()
      for number in 0..<count {
        let key = ObjectKey(.configMap, namespace: "a", name: "c\(number)")
        #expect(scenario.view[key]?.meta.isBeingDeleted == true)
        scenario.remove(.object(key))
        scenario.runUntilIdle()
      }
      #expect(scenario.view[namespace] == nil)
      return scenario.resetCost().visits
    }
    #expect(visits[1] <= visits[0] * 13, "\(visits)")
  }

  @Test func `the cost of a quota recount does not grow with the counted objects`() throws {
    let visits = try [20, 200].map { count in
      var scenario = NodeScenario([QuotaReconciler()])
      for number in 0..<count {
        scenario.put(podObject("p\(number)", requests: ["memory": "1Mi"]))
        scenario.put([
          "kind": "ConfigMap",
          "metadata": ["name": .string("c\(number)"), "namespace": "default"],
        ])
      }
      let quota: JSONValue = [
        "metadata": ["name": "q", "namespace": "default"],
        "spec": ["hard": ["memory": "1Gi", "configmaps": "900"]],
      ]
      try scenario.applyAsUser(.create(.resourceQuota, try #require(quota.object)))
      scenario.runUntilIdle()
      _ = scenario.resetCost()
      scenario.remove(.object(ObjectKey(.pod, namespace: "default", name: "p7")))
      scenario.runUntilIdle()
      let visits = scenario.resetCost().visits
      let used = scenario.view.objects(.resourceQuota).first?.json["status"]?["used"]
      #expect(used?["memory"]?.string == "\(count - 1)Mi")
      #expect(used?["configmaps"]?.string == "\(count)")
      return visits
    }
    #expect(visits[1] * 10 <= visits[0] * 13, "\(visits)")
  }

  @Test func `the cost of a claim without an exact fit does not grow with other volumes or claims`()
    throws
  {
    let visits = try [40, 400].map { count in
      var scenario = NodeScenario([VolumeBinder()])
      func create(_ kind: Kind, _ name: String, size: Int, className: JSONValue = "static") throws {
        let storage: JSONValue = ["storage": .string("\(size)Gi")]
        var json: JSONValue = [
          "metadata": ["name": .string(name)],
          "spec": ["accessModes": ["ReadWriteOnce"], "storageClassName": className],
        ]
        if kind == .persistentVolume {
          json = json.setting(["spec", "capacity"], storage)
            .setting(["spec", "hostPath"], ["path": "/v"])
        } else {
          json = json.setting(["spec", "resources"], ["requests": storage])
            .setting(["metadata", "namespace"], "default")
        }
        try scenario.applyAsUser(.create(kind, json.object ?? JSONObject()))
        scenario.runUntilIdle()
      }
      for number in 1...count {
        try create(.persistentVolume, "v\(number)", size: 2 * number)
        try create(.persistentVolumeClaim, "other\(number)", size: 1, className: "other")
      }
      _ = scenario.resetCost()
      try create(.persistentVolumeClaim, "small", size: 13)
      try create(.persistentVolumeClaim, "large", size: 5000)
      try create(.persistentVolume, "late", size: 6000)
      let visits = scenario.resetCost().visits
      let volumes = scenario.view.objects(.persistentVolumeClaim).compactMap {
        $0.json["spec"]?["volumeName"]?.string
      }
      #expect(volumes == ["late", "v7"])
      return visits
    }
    #expect(visits[1] * 10 <= visits[0] * 13, "\(visits)")
  }

  @Test func `the cost of an Ingress or a node does not grow with other Ingresses and nodes`()
    throws
  {
    let visits = try [20, 200].map { count in
      var scenario = NodeScenario([IngressReconciler()])
      func addNode(_ name: String, role: JSONValue) {
        scenario.put(nodeObject(name, labels: ["role": role]))
        scenario.put(.actualProxy(name), [:])
        scenario.runUntilIdle()
      }
      func addIngress(_ name: String) throws {
        let backend: JSONValue = ["service": ["name": "web", "port": ["number": 80]]]
        let ingress: JSONValue = [
          "metadata": ["name": .string(name), "namespace": "default"],
          "spec": ["ingressClassName": "own", "defaultBackend": backend],
        ]
        try scenario.applyAsUser(.create(.ingress, ingress.object ?? JSONObject()))
        scenario.runUntilIdle()
        let revision = JSONValue.number(JSONNumber(scenario.revision))
        scenario.put(.actualIngress("edge"), ["revision": revision])
        scenario.runUntilIdle()
      }
      let own: JSONValue = [
        "metadata": ["name": "own"], "spec": ["controller": .string(IngressClasses.controller)],
      ]
      scenario.put(
        .object(ObjectKey(IngressClasses.kind, name: "own")),
        own.setting(["metadata", "annotations", IngressClasses.nodeSelector], "role=edge"))
      addNode("edge", role: "edge")
      for number in 0..<count {
        addNode("n\(number)", role: "worker")
        try addIngress("i\(number)")
      }
      _ = scenario.resetCost()
      try addIngress("new")
      addNode("new", role: "worker")
      #expect(scenario.view[.desiredIngress(node: "edge", name: "default.new")] != nil)
      return scenario.resetCost().visits
    }
    #expect(visits[1] * 10 <= visits[0] * 13, "\(visits)")
  }

  @Test func `the objects visited and bytes written do not grow with the namespace`() throws {
    for (small, large) in zip(try costs(applications: 20), try costs(applications: 200)) {
      #expect(small.cost.writtenBytes > 0 && (small.cost.visits > 0 || small.change == "configure"))
      #expect(large.cost.visits * 10 <= small.cost.visits * 13, "\(small) \(large)")
      #expect(large.cost.writtenBytes * 10 <= small.cost.writtenBytes * 13, "\(small) \(large)")
    }
  }
}
