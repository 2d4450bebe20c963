import Base
import JSON
import Objects
import ReconcilerKit
import Testing

/// Decoding an object into Go's types and writing it back must not count as a change.
@Suite struct `Updates with empty fields` {
  private static let deployment: JSONValue = [
    "metadata": ["name": "web", "namespace": "default"],
    "spec": [
      "selector": ["matchLabels": ["app": "web"]],
      "template": [
        "metadata": ["labels": ["app": "web"]],
        "spec": ["containers": [["name": "c", "image": "a:1"]]],
      ],
    ],
  ]

  private static let emptyFields: [(String, JSONValue)] = [
    ("spec.template.spec.nodeSelector", [:]), ("spec.template.spec.tolerations", []),
    ("spec.template.spec.hostNetwork", false), ("spec.minReadySeconds", 0),
    ("spec.template.metadata.annotations", [:]), ("spec.template.spec.containers.0.env", []),
    ("metadata.labels", [:]),
  ]

  @Test(arguments: emptyFields) func `adding an empty field is not a change`(
    path: String, value: JSONValue
  ) throws {
    var cluster = ClusterHistory()
    let created = try cluster.create(.deployment, Self.deployment)
    let same = try cluster.commit(.update(from: created, to: created.with(path, value)))
    #expect(same.writes.isEmpty)
    // The empty field is also dropped when another field changes.
    let scaled = JSONValue.object(created.with(path, value)).with("spec.replicas", 3)
    try cluster.commit(.update(from: created, to: members(scaled)))
    let after = try #require(cluster.current(created))
    #expect(after.meta.generation == 2)
    #expect(after.json["spec"]?["template"] == created.json["spec"]?["template"])
  }

  @Test func `dropping stored empty fields does not count as a change`() throws {
    var cluster = ClusterHistory()
    let created = try cluster.create(.deployment, Self.deployment)
    var old = JSONValue.object(created.json)
    for (path, value) in Self.emptyFields { old = old.with(path, value) }
    let stored = StoredObject(
      key: created.key, json: members(old), createRevision: created.createRevision,
      modRevision: created.modRevision)
    #expect(try cluster.commit(.update(from: stored, to: created.json)).writes.isEmpty)
    try cluster.commit(
      .update(from: stored, to: members(old.with("metadata.labels", ["a": "b"]))))
    let after = try #require(cluster.current(created))
    #expect(after.meta.generation == 1)
    #expect(after.json["spec"] == created.json["spec"])
  }

  @Test func `a new object is stored without empty fields`() throws {
    var cluster = ClusterHistory()
    var full = Self.deployment
    for (path, value) in Self.emptyFields { full = full.with(path, value) }
    let created = try cluster.create(.deployment, full)
    var other = ClusterHistory()
    #expect(created.json == (try other.create(.deployment, Self.deployment)).json)
  }

  // KEP-4188 and the gate DefaultHostNetworkHostPortsInPodTemplates, off since 1.28.
  @Test func `hostPort is defaulted in pods but not in pod templates`() throws {
    var cluster = ClusterHistory()
    let template = "spec.template.spec"
    let onHost = Self.deployment.with("\(template).hostNetwork", true)
      .with("\(template).terminationGracePeriodSeconds", -1)
      .with("\(template).containers.0.ports", [["containerPort": 9100]])
    for kind in [Kind.deployment, .daemonSet, .replicaSet] {
      let created = try cluster.create(kind, onHost)
      let spec = created.json["spec"]?["template"]?["spec"]
      #expect(spec?["containers"]?[0]?["ports"]?[0]?["hostPort"] == nil)
      #expect(spec?["terminationGracePeriodSeconds"] == -1)
      #expect(spec?["enableServiceLinks"] == nil)
    }
    let pod = try cluster.create(
      .pod,
      [
        "metadata": ["name": "p", "namespace": "default"],
        "spec": onHost["spec"]?["template"]?["spec"] ?? [:],
      ])
    #expect(pod.json["spec"]?["containers"]?[0]?["ports"]?[0]?["hostPort"] == 9100)
    #expect(pod.json["spec"]?["terminationGracePeriodSeconds"] == 1)
    let other = onHost.with("\(template).containers.0.ports.0.hostPort", 81)
    #expect(
      cluster.rejection(of: .create(.deployment, members(other.with("metadata.name", "x"))))?
        .message.hasSuffix(
          "spec.template.spec.containers[0].ports[0].hostPort: Invalid value: 81: "
            + "must be 0 or match `containerPort` when `hostNetwork` is true") == true)
  }
}
