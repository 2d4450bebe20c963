import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// The expected sizes are calculated by hand from Kubernetes' "Algorithm details".
@Suite struct `The replicas that a metric asks for` {
  /// A pod of the target. Times are in seconds ago.
  fileprivate struct Member {
    var millicores: Int64?
    var phase = "Running"
    var isReady = true
    var started: Int64 = 1000
    var changed: Int64 = 990

    static let missing = Member(millicores: nil)
    static let pending = Member(phase: "Pending")
  }

  private static func ago(_ seconds: Int64) -> WallTime {
    WallTime(milliseconds: (1_790_000_000 - seconds) * 1000)
  }

  /// Returns the proposed size, or the failure's message. If `side` is given, it is the usage of a
  /// second container.
  private func outcome(
    _ members: [Member], _ metric: JSONValue = AutoscaledWorld.halfOfRequest,
    spec: JSONValue = AutoscaledWorld.podSpec, side: ResourceUsage? = nil, current: Int64? = nil
  ) throws -> String {
    var usage: [PodUsage] = []
    let pods = members.enumerated().map { number, member in
      if let millicores = member.millicores {
        var containers = [
          "main": ResourceUsage(cpu: Quantity(milli: millicores), memory: Quantity(200))
        ]
        containers["side"] = side
        let window = UsageWindow(end: Self.ago(0), length: .seconds(10))
        usage.append(PodUsage(uid: "\(number)", window: window, containers: containers))
      }
      let ready: JSONValue = [
        "type": "Ready", "status": member.isReady ? "True" : "False",
        "lastTransitionTime": .string(Self.ago(member.changed).rfc3339),
      ]
      return StoredObject.of([
        "apiVersion": "v1", "kind": "Pod", "spec": spec,
        "metadata": ["name": "p", "namespace": "a", "uid": .string("\(number)")],
        "status": [
          "phase": .string(member.phase), "conditions": [ready],
          "startTime": .string(Self.ago(member.started).rfc3339),
        ],
      ])
    }
    let autoscaler = StoredObject.of([
      "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler",
      "metadata": ["name": "h", "namespace": "a"], "spec": ["maxReplicas": 9],
    ])
    let calculator = ReplicaCalculator(
      spec: try #require(AutoscalerSpec(autoscaler, AutoscalerSettings())),
      settings: AutoscalerSettings(), current: current ?? Int64(members.count), pods: pods,
      podMetrics: .measured(usage), now: Self.ago(0))
    do throws(AutoscalerFailure) {
      return "\(try calculator.proposeReplicas(for: ResourceMetric(.init(value: metric))).replicas)"
    } catch {
      return error.message
    }
  }

  @Test func `the proposed replica count depends on which pods are counted`() throws {
    let cases: [(String, [Member], String)] = [
      ("twice the target", [80, 120], "4"), ("a tenth above", [55, 55], "2"),
      ("more than a tenth above", [56, 56], "3"),
      ("a tenth below", Array(repeating: 45, count: 10), "10"),
      ("more than a tenth below", Array(repeating: 44, count: 10), "9"),
      ("a missing pod is idle on the way up", [120, 120, .missing], "5"),
      ("and must not turn the direction", [60, .missing, .missing], "3"),
      ("a missing pod is busy on the way down", [10, 10, 10, .missing], "3"),
      ("and must not turn that direction either", [40, .missing], "2"),
      ("a pending pod damps the way up", [105, .pending], "2"),
      ("but not the way down", [20, 20, .pending], "1"),
      ("a failed pod does not count", [105, Member(millicores: 900, phase: "Failed")], "3"),
      ("ready within the window", [50, Member(millicores: 250, started: 60, changed: 5)], "2"),
      ("ready before the window", [50, Member(millicores: 250, started: 60, changed: 10)], "6"),
      ("never ready", [50, Member(millicores: 250, isReady: false)], "2"),
      ("unready under its load", [50, Member(millicores: 250, isReady: false, changed: 5)], "6"),
      ("absurd usage", [Member(millicores: .max)], "42949673"),
    ]
    for (name, members, expected) in cases { #expect(try outcome(members) == expected, "\(name)") }
    #expect(try outcome([10, 10, 10, .missing], current: 2) == "2")
    #expect(try outcome([.missing]).hasSuffix("no metrics returned from resource metrics API"))
    let starting = Member(millicores: 900, isReady: false, started: 100, changed: 5)
    #expect(try outcome([starting]).hasSuffix("(pods might be unready)"))
    let memory = AutoscaledWorld.metric("memory", ["averageValue": "100"])
    #expect(try outcome([starting], memory) == "2")
  }

  @Test func `the proposed replica count depends on which containers are counted`() throws {
    func metric(of container: JSONValue) -> JSONValue {
      let source: JSONValue = [
        "name": "cpu", "container": container, "target": ["averageUtilization": 50],
      ]
      return ["type": "ContainerResource", "containerResource": source]
    }
    let side = ResourceUsage(cpu: Quantity(milli: 100), memory: .zero)
    let sidecar: JSONValue = ["name": "side", "restartPolicy": "Always"]
    let requests: JSONValue = ["requests": ["cpu": "300m"]]
    let vague = AutoscaledWorld.podSpec.setting(["initContainers"], [sidecar])
    let complete = vague.setting(
      ["initContainers"], [["name": "setup"], sidecar.setting(["resources"], requests)])
    #expect(try outcome([500], spec: complete, side: side) == "3")
    #expect(try outcome([500], spec: vague.setting(["resources"], requests), side: side) == "4")
    #expect(try outcome([500], metric(of: "main"), spec: vague, side: side) == "10")
    #expect(try outcome([500], spec: vague).hasSuffix("for cpu in container side of Pod p"))
    #expect(try outcome([500], metric(of: "x")).hasSuffix("container x not found in Pod p"))
  }
}

extension `The replicas that a metric asks for`.Member: ExpressibleByIntegerLiteral {
  init(integerLiteral millicores: Int64) { self.init(millicores: millicores) }
}
