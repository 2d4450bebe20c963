import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Dispatching pods to nodes` {
  private let dispatcher = PodDispatcher()
  private let desiredKey = StoreKey.desiredPod(node: "n1", uid: "uid-p")
  private let podKey = ObjectKey(.pod, namespace: "default", name: "p")

  @Test func `a bound pod is dispatched to its node if the pod and its namespace are unchanged`()
    throws
  {
    var scenario = NodeScenario()
    scenario.put(podObject("p", node: "n1"))
    let pod = try #require(scenario.pod("p"))
    let plan = scenario.plan(dispatcher, .key(desiredKey))
    let namespace = StepPrecondition.unchangedOrAbsent(
      ObjectKey(.namespace, name: "default"), in: scenario.view)
    #expect(plan.steps.map(\.preconditions) == [[.unchanged(pod), namespace]])
    try scenario.apply(plan.steps[0])
    let desired = try #require(scenario.view[desiredKey])
    #expect(desired.json["spec"] == pod.json["spec"])
    #expect(desired.meta.uid == "uid-p" && desired.meta.name == "p")
    #expect(desired.json["status"] == nil)
    #expect(scenario.plan(dispatcher, .key(desiredKey)) == .nothing)
  }

  @Test func `a node's copy of a pod contains only the fields that the node needs`() {
    let meta: JSONValue = [
      "labels": ["a": "b"], "generation": 3, "managedFields": [["manager": "kubectl"]],
      "annotations": [
        "kubectl.kubernetes.io/last-applied-configuration": "{}",
        "keelson.dev/scheduling-verdicts": "{}", "keep": "me",
      ],
    ]
    var scenario = NodeScenario()
    scenario.put(podObject("p", node: "n1", meta: meta))
    guard
      case .put(_, let desired, nil)? = scenario.plan(dispatcher, .key(desiredKey)).steps[0].intents
        .first
    else {
      Issue.record("a first put")
      return
    }
    #expect(
      desired["metadata"] == [
        "name": "p", "namespace": "default", "uid": "uid-p", "labels": ["a": "b"],
        "annotations": ["keep": "me"],
      ])
  }

  @Test func `a dispatched pod names its owner, unless an older release omitted that field`() {
    let owner = OwnerReference(apiVersion: "batch/v1", kind: "Job", name: "sum", uid: "uid-sum")
    var scenario = NodeScenario([dispatcher])
    scenario.put(podObject("p", node: "n1", meta: ["ownerReferences": [owner.view.value]]))
    scenario.runUntilIdle()
    let desiredJSON = scenario.view[desiredKey]?.json
    #expect(desiredJSON?["origin"]?["owner"] == "Job/sum")
    let older = desiredJSON?.without("origin")
    let desired = scenario.pod("p").map {
      DesiredPodRecordBuilder($0, on: "n1", previous: older, in: scenario.view)
    }
    #expect(desired?.value == older)
  }

  /// Like the kubelet, the node rejects a pod that does not select it, so it needs its labels.
  @Test func `a pod with a node selector is dispatched with the node's labels`() throws {
    var scenario = NodeScenario([dispatcher])
    let labels: JSONValue = ["disk": "hdd"]
    scenario.put(nodeObject("n1", labels: labels))
    scenario.put(podObject("q", node: "n1"))
    let pod = podObject("p", node: "n1", spec: ["nodeSelector": ["disk": "ssd"]])
    scenario.put(pod)
    let node = try #require(scenario.view[ObjectKey(.node, name: "n1")])
    #expect(
      scenario.plan(dispatcher, .key(desiredKey)).steps[0].preconditions.contains(.unchanged(node)))
    scenario.runUntilIdle()
    #expect(scenario.view[desiredKey]?.json["node"] == ["labels": labels])
    #expect(scenario.view[.desiredPod(node: "n1", uid: "uid-q")]?.json["node"] == nil)
    let first = try #require(scenario.view[desiredKey])
    scenario.put(nodeObject("n1"))
    scenario.put(pod)
    scenario.runUntilIdle()
    #expect(scenario.view[desiredKey]?.modRevision == first.modRevision)
  }

  /// The store lets a node read exactly the objects for which it has a grant.
  @Test func `a node may read the ConfigMaps and Secrets in its pods' env while it has those pods`()
    throws
  {
    var scenario = NodeScenario([dispatcher])
    let variables: JSONValue = [
      "containers": [
        [
          "name": "c", "envFrom": [["configMapRef": ["name": "settings"]]],
          "env": [
            ["name": "A", "valueFrom": ["secretKeyRef": ["name": "db", "key": "password"]]]
          ],
        ]
      ]
    ]
    let settings = StoreKey.grant(node: "n1", key: "/registry/configmaps/default/settings")
    let secret = StoreKey.grant(node: "n1", key: "/registry/secrets/default/db")
    scenario.put(podObject("p", node: "n1", spec: variables))
    // The pod and its grants are in one transaction, so the node can read everything that the pod
    // references.
    #expect(scenario.plan(dispatcher, .key(desiredKey)).steps.map(\.intents.count) == [3])
    scenario.runUntilIdle()
    #expect(scenario.view[secret]?.json["pods"] == ["uid-p"])
    scenario.put(podObject("q", node: "n1", spec: variables))
    scenario.runUntilIdle()
    #expect(scenario.view[settings]?.json["pods"] == ["uid-p", "uid-q"])
    scenario.remove(.object(podKey))
    scenario.runUntilIdle()
    #expect(scenario.view[settings]?.json["pods"] == ["uid-q"])
    scenario.remove(.object(ObjectKey(.pod, namespace: "default", name: "q")))
    scenario.runUntilIdle()
    #expect(scenario.view[settings] == nil && scenario.view[secret] == nil)
  }

  @Test func `a status change does not update the node's copy of the pod`() throws {
    var scenario = NodeScenario([dispatcher])
    scenario.put(podObject("p", node: "n1"))
    scenario.runUntilIdle()
    let first = try #require(scenario.view[desiredKey])
    scenario.put(podObject("p", node: "n1", status: ["phase": "Running"]))
    scenario.runUntilIdle()
    #expect(scenario.view[desiredKey]?.modRevision == first.modRevision)
  }

  @Test(arguments: 0..<4) func `a pod change that queues no key needs no write`(seed: Int) throws {
    var random = PRNG(seed: UInt64(seed))
    var scenario = NodeScenario([dispatcher])
    var pod = podObject("p", node: "n1")
    let owner = OwnerReference(apiVersion: "batch/v1", kind: "Job", name: "sum", uid: "uid-sum")
    let changes: [(path: [String], values: [JSONValue])] = [
      (["status", "phase"], ["Pending", "Running"]),
      (["metadata", "finalizers"], [[], ["example.com/hold"]]),
      (["metadata", "labels", "a"], ["1", "2"]),
      (["metadata", "annotations", "a"], ["1", "2"]),
      (["metadata", "ownerReferences"], [[], [owner.view.value]]),
      (["spec", "activeDeadlineSeconds"], [10, 20]),
    ]
    for _ in 0..<40 {
      let change = changes[random.randomBelow(changes.count)]
      pod = pod.setting(change.path, change.values[random.randomBelow(2)])
      scenario.put(pod)
      scenario.runUntilIdle()
      #expect(scenario.plan(dispatcher, .key(desiredKey)) == .nothing)
    }
    let old = try #require(scenario.pod("p"))
    let new = StoredObject.of(pod.setting(["status", "phase"], "Succeeded"))
    #expect(dispatcher.affectedKeys(old: old, new: new, in: scenario.view).isEmpty)
  }

  @Test func `a deletion is dispatched to the node with its grace period`() throws {
    var scenario = NodeScenario([dispatcher])
    scenario.put(podObject("p", node: "n1"))
    scenario.runUntilIdle()
    let pod = try #require(scenario.pod("p"))
    try scenario.applyAsUser(.delete(pod, DeleteOptions(gracePeriodSeconds: 7)))
    scenario.runUntilIdle()
    let desired = try #require(scenario.view[desiredKey])
    #expect(desired.meta.isBeingDeleted && desired.meta.deletionGraceSeconds == 7)
  }

  @Test func `a deleted pod is removed from its node`() throws {
    var scenario = NodeScenario([dispatcher])
    scenario.put(podObject("p", node: "n1"))
    scenario.runUntilIdle()
    scenario.remove(.object(podKey))
    let plan = scenario.plan(dispatcher, .key(desiredKey))
    #expect(plan.steps.map(\.preconditions) == [[.absent(.object(podKey))]])
    scenario.runUntilIdle()
    #expect(scenario.view[desiredKey] == nil)
  }

  @Test func `a new pod with the same name is treated as a different pod`() throws {
    var scenario = NodeScenario([dispatcher])
    scenario.put(podObject("p", node: "n1"))
    scenario.runUntilIdle()
    scenario.remove(.object(podKey))
    scenario.put(podObject("p", node: "n2", meta: ["uid": "second"]))
    let other = try #require(scenario.pod("p"))
    #expect(
      scenario.plan(dispatcher, .key(desiredKey)).steps.map(\.preconditions) == [
        [.unchanged(other)]
      ])
    scenario.runUntilIdle()
    #expect(scenario.view[desiredKey] == nil)
    #expect(scenario.view[.desiredPod(node: "n2", uid: "second")] != nil)
  }

  @Test func `a dispatcher whose cache does not have a pod yet does not stop the pod`() throws {
    var now = NodeScenario([dispatcher])
    now.put(podObject("p", node: "n1"))
    now.runUntilIdle()
    // A stale view that has the desired key but not the pod.
    var stale = NodeScenario()
    stale.put(desiredKey, .object(try #require(now.view[desiredKey]).json))
    let step = try #require(stale.plan(dispatcher, .key(desiredKey)).steps.first)
    // The view of the desired key is current, so the guard on the pod's absence rejects the step.
    let present = try #require(now.view[desiredKey])
    #expect(throws: ClusterView.CompareFailure.self) {
      try now.apply(WriteStep([.remove(present)], guards: step.preconditions))
    }
  }

  @Test func `a pod that terminated before it was dispatched is not started`() {
    var scenario = NodeScenario()
    scenario.put(podObject("p", node: "n1", status: ["phase": "Failed"]))
    #expect(scenario.plan(dispatcher, .key(desiredKey)) == .nothing)
  }

  @Test func `a terminated pod stays on its node until it is deleted`() throws {
    var scenario = NodeScenario([dispatcher])
    scenario.put(podObject("p", node: "n1"))
    scenario.runUntilIdle()
    scenario.put(podObject("p", node: "n1", status: ["phase": "Succeeded"]))
    scenario.runUntilIdle()
    #expect(scenario.view[desiredKey] != nil)
  }

  @Test(arguments: ["", "a/b", "a/desired/pods/x"])
  func `a node name cannot address other keys`(_ node: String) {
    var scenario = NodeScenario([dispatcher])
    scenario.put(podObject("p", node: node))
    scenario.runUntilIdle()
    #expect(scenario.committed.isEmpty)
  }

  @Test func `a pod without a UID is not dispatched`() {
    var scenario = NodeScenario([dispatcher])
    scenario.put(podObject("p", node: "n1", meta: ["uid": ""]))
    scenario.runUntilIdle()
    #expect(scenario.committed.isEmpty)
  }
}
