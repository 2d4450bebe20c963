import Base
import JSON
import Objects
import Testing

@testable import NodeAgentCore

@Suite struct `Pod admission` {
  private func requirements(_ spec: String) throws -> PodRequirements {
    PodRequirements(.init(value: try JSONValue(parsing: Bytes(spec))))
  }

  private func admission(_ others: [String] = []) throws -> PodAdmission {
    let node = #"{"status":{"allocatable":{"cpu":"2","memory":"1Gi","pods":"3"}}}"#
    let nodeInfo = try JSONValue(parsing: Bytes(node)).object.map(NodeSummary.init)
    var admission = PodAdmission(node: "n1", nodeInfo: nodeInfo)
    for other in others { admission.addAdmittedPod(try requirements(other)) }
    return admission
  }

  private static func requesting(_ name: String, _ amount: String) -> String {
    #"{"containers":[{"name":"a","resources":{"requests":{"\#(name)":"\#(amount)"}}}]}"#
  }

  /// The kubelet's reasons and messages (lifecycle/predicate.go).
  @Test(arguments: [
    (
      requesting("cpu", "500"), "OutOfcpu",
      "Node didn't have enough resource: cpu, requested: 500000, used: 1500, capacity: 2000"
    ),
    (
      requesting("memory", "2Gi"), "OutOfmemory",
      "Node didn't have enough resource: memory, requested: 2147483648, used: 0, "
        + "capacity: 1073741824"
    ),
    (
      #"{"containers":[{"name":"a","ports":[{"containerPort":80,"hostPort":80}]}]}"#, "NodePorts",
      "Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports"
    ),
    (
      #"{"nodeSelector":{"disk":"ssd"}}"#, "NodeAffinity",
      "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector"
    ),
  ])
  func `a pod is rejected for insufficient resources, port conflicts or node labels`(
    spec: String, reason: String, message: String
  ) throws {
    let admission = try admission([
      Self.requesting("cpu", "1500m"), #"{"containers":[{"name":"a","ports":[{"hostPort":80}]}]}"#,
    ])
    let failure = admission.admissionFailure(
      of: try requirements(spec), nodeLabels: ["disk": "hdd"])
    #expect(failure == PodFailure(reason: reason, message: message))
  }

  @Test func `a pod is rejected if the node has reached its pod limit`() throws {
    let failure = try admission(["{}", "{}", "{}"]).admissionFailure(of: .none, nodeLabels: nil)
    #expect(failure?.reason == "OutOfpods")
    #expect(
      failure?.message
        == "Node didn't have enough resource: pods, requested: 1, used: 3, capacity: 3")
    #expect(try admission(["{}", "{}"]).admissionFailure(of: .none, nodeLabels: nil) == nil)
  }

  /// The node does not check labels that it does not know or resources that it does not report.
  @Test func `a pod is not rejected for resources or labels that the node does not know`() throws {
    let admission = try admission()
    #expect(
      admission.admissionFailure(
        of: try requirements(Self.requesting("nvidia.com/gpu", "1")), nodeLabels: nil) == nil)
    let selecting = try requirements(#"{"nodeSelector":{"disk":"ssd"}}"#)
    #expect(admission.admissionFailure(of: selecting, nodeLabels: nil) == nil)
    #expect(admission.admissionFailure(of: selecting, nodeLabels: ["disk": "ssd"]) == nil)
  }
}
