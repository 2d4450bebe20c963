import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// Stored objects are untrusted input: whatever they contain, no reconciler may trap, and all must
/// become idle.
@Suite struct `Malformed pods and nodes in the store` {
  private static let all: [any Reconciler] = [
    Scheduler(), PodDispatcher(), PodStatusReconciler(), NodeLifecycleReconciler(),
    PodGarbageCollector(terminatedPodsMax: 3),
  ]

  private static let podAffinity: JSONValue = [
    "requiredDuringSchedulingIgnoredDuringExecution": [
      [
        "topologyKey": "kubernetes.io/hostname", "namespaceSelector": [:],
        "labelSelector": ["matchLabels": ["a": "b"]],
      ]
    ]
  ]

  private static let affinity: JSONValue = [
    "podAffinity": podAffinity, "podAntiAffinity": podAffinity,
    "nodeAffinity": [
      "requiredDuringSchedulingIgnoredDuringExecution": [
        "nodeSelectorTerms": [
          ["matchExpressions": [["key": "a", "operator": "Gt", "values": ["3"]]]],
          ["matchFields": [["key": "metadata.name", "operator": "In", "values": ["n1"]]]],
        ]
      ],
      "preferredDuringSchedulingIgnoredDuringExecution": [
        [
          "weight": 7,
          "preference": ["matchExpressions": [["key": "a", "operator": "Exists"]]],
        ]
      ],
    ],
  ]

  private static let rich: JSONValue = podObject(
    "p", requests: ["cpu": "100m", "memory": "1Gi", "example.com/x": "2"],
    meta: ["labels": ["a": "b"], "annotations": ["keelson.dev/scheduling-verdicts": "{}"]],
    spec: [
      "affinity": affinity, "nodeSelector": ["a": "5"], "priority": 3,
      "readinessGates": [["conditionType": "x"]],
      "topologySpreadConstraints": [
        [
          "maxSkew": 1, "topologyKey": "a", "minDomains": 2, "matchLabelKeys": ["a"],
          "labelSelector": ["matchExpressions": [["key": "a", "operator": "Exists"]]],
        ]
      ],
      "initContainers": [["name": "i", "restartPolicy": "Always"]],
      "tolerations": [["key": "k", "operator": "Exists", "tolerationSeconds": 9]],
    ])

  private static func placed(_ index: Int) -> JSONValue {
    rich.replacing(
      "metadata",
      [
        "name": .string("p\(index)"), "namespace": "default",
        "uid": .string("uid-p\(index)"),
      ]
    )
    .replacing("spec", rich["spec"]?.replacing("nodeName", "n1"))
  }

  /// Replaces or removes one random part of the value.
  private static func mutate(_ value: JSONValue, _ random: inout PRNG) -> JSONValue {
    if random.randomBelow(4) == 0 { return randomValue(&random) }
    switch value {
    case .object(let object) where !object.isEmpty:
      let member = object.members[random.randomBelow(object.count)]
      if random.randomBelow(6) == 0 { return value.replacing(member.name, nil) }
      return value.replacing(member.name, mutate(member.value, &random))
    case .array(var elements) where !elements.isEmpty:
      let position = random.randomBelow(elements.count)
      elements[position] = mutate(elements[position], &random)
      return .array(elements)
    case .null, .bool, .number, .string, .array, .object: return randomValue(&random)
    }
  }

  private static func randomValue(_ random: inout PRNG) -> JSONValue {
    let values: [JSONValue] = [
      nil, "", "x", "a/b/../c", true, 0, -1, 9_223_372_036_854_775_807, -9_223_372_036_854_775_808,
      "99999999999999999999Ei", "-5", "1e99", [], [[]], [nil], [:], ["": ""], "True", "NoExecute",
      "0001-01-01T00:00:00Z", "9999-12-31T23:59:59Z", [["type": "Ready"], ["type": "Ready"]],
    ]
    return values[random.randomBelow(values.count)]
  }

  @Test(arguments: 0..<16) func `malformed objects neither crash a reconciler nor keep it busy`(
    _ seed: Int
  ) {
    var random = PRNG(seed: UInt64(seed))
    var scenario = NodeScenario(Self.all, seed: UInt64(seed))
    for name in ["n1", "n2", "n3"] { scenario.startAgent(name) }
    scenario.runUntilIdle()
    for round in 0..<12 {
      let key = ObjectKey(.pod, namespace: "default", name: "p\(round % 4)")
      switch random.randomBelow(7) {
      case 0: scenario.put(.object(key), Self.mutate(Self.rich, &random))
      case 1: scenario.put(.object(key), Self.mutate(Self.placed(round % 4), &random))
      case 2:
        let node = scenario.node("n1")?.json ?? JSONObject()
        scenario.put(
          .object(ObjectKey(.node, name: "n1")), Self.mutate(.object(node), &random))
      case 3: scenario.put(.actualNode("n1"), Self.mutate(nodeReport(), &random))
      case 4:
        scenario.put(
          .actualPod(node: "n1", uid: "uid-p\(round % 4)"),
          Self.mutate(podReport("Running", ready: "True", running: true), &random))
      case 5:
        if random.randomBelow(2) == 0 {
          scenario.remove(.heartbeat("n1"))
        } else {
          scenario.put(.heartbeat("n1"), Self.randomValue(&random))
        }
      default:
        scenario.put(
          .desiredPod(node: "n1", uid: "uid-p\(round % 4)"),
          Self.mutate(Self.placed(round % 4), &random))
      }
      scenario.runUntilIdle()
      scenario.advance(.seconds(Int64(random.randomBelow(400))))
      scenario.resyncAll()
      scenario.runUntilIdle()
    }
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.committed.isEmpty)
  }

  @Test func `the scheduling fields of any malformed pod can be parsed`() {
    var random = PRNG(seed: 3)
    for _ in 0..<3000 {
      let pod = Self.mutate(Self.mutate(Self.rich, &random), &random).object ?? JSONObject()
      let info = PodSummary(pod)
      #expect(
        info.requirements.requests.cpuMilli >= 0 && info.requirements.requests.memoryBytes >= 0)
      let node = Self.mutate(Self.mutate(nodeReport(), &random), &random).object ?? JSONObject()
      #expect(NodeSummary(node).allocatable.cpuMilli >= 0)
    }
  }
}
