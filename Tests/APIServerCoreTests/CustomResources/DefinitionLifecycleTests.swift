import Base
import JSON
import Testing

@testable import APIServerCore

/// The notes of section 1 of `extensions.md`, and the documents of section 7.
@Suite struct `The lifecycle of a CRD` {
  private typealias Cluster = CRDCluster
  private let cluster = CRDCluster()
  private static let established = [
    "NamesAccepted True NoConflicts no conflicts found",
    "Established True InitialNamesAccepted the initial names have been accepted",
  ]

  @Test func `a new CRD is established and served by the time its create returns`() {
    #expect(cluster.get(Cluster.path("Life")).code == 404)
    let created = cluster.define("Life")
    #expect(
      created["status"] == [
        "conditions": nil, "acceptedNames": ["plural": "", "kind": ""], "storedVersions": ["v1"],
      ])
    #expect(created["spec"]?["conversion"] == ["strategy": "None"])
    #expect(created["metadata"]?["finalizers"] == nil)
    let stored = cluster.definition("lifes.e.example")
    #expect(
      stored["status"]?["acceptedNames"] == [
        "plural": "lifes", "singular": "life", "kind": "Life", "listKind": "LifeList",
      ])
    #expect(cluster.conditions("lifes.e.example") == Self.established)
    let managers = stored["metadata"]?["managedFields"]?.array ?? []
    #expect(
      managers.contains { $0["manager"] == "kube-apiserver" && $0["subresource"] == "status" })
    #expect(cluster.create("Life", "a").code == 201)
  }

  @Test func `a new CRD is served immediately by another server, even if its cache lags`() {
    let other = cluster.harness.startServer()
    other.holdsDeliveries = true
    cluster.define("Life")
    let id = other.begin("POST", Cluster.path("Life"), body: Cluster.object("Life", "a"))
    #expect(other.responses[id] == nil)
    other.holdsDeliveries = false
    cluster.harness.runUntilIdle()
    #expect(other.responses[id]?.code == 201)
  }

  @Test func `a schema change is enforced immediately, even by a server that lags`() {
    let loose = Cluster.version("v1", Cluster.schema(["a": ["type": "string"]]))
    let tight = Cluster.version("v1", Cluster.schema(["a": ["type": "string", "maxLength": 1]]))
    cluster.define("Life", versions: [loose])
    let other = cluster.harness.startServer()
    other.holdsDeliveries = true
    let changed = cluster.patch(
      Cluster.definitions + "/lifes.e.example", ["spec": ["versions": [tight]]])
    #expect(changed.json["metadata"]?["generation"] == 2)
    let id = other.begin(
      "POST", Cluster.path("Life"), body: Cluster.object("Life", "a", ["spec": ["a": "xx"]]))
    other.holdsDeliveries = false
    cluster.harness.runUntilIdle()
    #expect(other.responses[id]?.code == 422)
  }

  @Test func `a CRD with a name conflict does not block a later CRD from using its other names`() {
    cluster.define("Thing")
    cluster.define("Thing", names: ["plural": "waiting", "singular": "w", "listKind": "Free"])
    let accepted = cluster.definition("waiting.e.example")["status"]?["acceptedNames"]
    #expect(accepted == ["plural": "waiting", "singular": "w", "kind": "", "listKind": "Free"])
    cluster.define("Free")
    #expect(cluster.conditions("frees.e.example") == Self.established)
  }

  @Test func `an established CRD stays established when it requests a name in use`() {
    cluster.define("Life", names: ["shortNames": ["lf"]])
    cluster.define("Thing", names: ["shortNames": ["th"]])
    cluster.patch(
      Cluster.definitions + "/things.e.example", ["spec": ["names": ["shortNames": ["lf"]]]])
    #expect(
      cluster.conditions("things.e.example") == [
        #"NamesAccepted False ShortNamesConflict "lf" is already in use"#, Self.established[1],
      ])
    let accepted = cluster.definition("things.e.example")["status"]?["acceptedNames"]
    #expect(accepted?["shortNames"] == ["th"])
    #expect(cluster.create("Thing", "a").code == 201)
  }

  @Test(arguments: [
    (
      "https://github.com/kubernetes/kubernetes/pull/1",
      "True ApprovedAnnotation approved in https://github.com/kubernetes/kubernetes/pull/1"
    ),
    (
      "unapproved, experimental-only",
      #"False UnapprovedAnnotation not approved: "unapproved, experimental-only""#
    ),
  ])
  func `a CRD in a k8s.io group lists the API approval condition first`(
    text: String, condition: String
  ) {
    cluster.define(
      "Life", group: "a.k8s.io",
      metadata: ["annotations": ["api-approved.kubernetes.io": .string(text)]])
    #expect(
      cluster.conditions("lifes.a.k8s.io")
        == ["KubernetesAPIApprovalPolicyConformant " + condition] + Self.established)
  }

  @Test func `deleting a CRD without objects removes it immediately and ends its watches`() {
    cluster.define("Life")
    let watch = cluster.harness.begin("GET", Cluster.path("Life") + "?watch=true")
    let response = cluster.harness.send("DELETE", Cluster.definitions + "/lifes.e.example").json
    #expect(response["metadata"]?["finalizers"] == ["customresourcecleanup.apiextensions.k8s.io"])
    #expect(response["metadata"]?["deletionTimestamp"] != nil)
    let terminating = response["status"]?["conditions"]?.array?.last
    #expect(terminating?["reason"] == "InstanceDeletionPending")
    #expect(
      terminating?["message"]
        == "CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon")
    #expect(cluster.get(Cluster.definitions + "/lifes.e.example").code == 404)
    #expect(cluster.get(Cluster.path("Life")).body == "404 page not found\n")
    #expect(cluster.harness.server.ended.contains(watch))
    #expect(cluster.harness.frames(of: watch) == [])
  }

  @Test func `a terminating CRD rejects new objects and serves existing ones`() {
    cluster.define("Life")
    cluster.create("Life", "a")
    cluster.harness.send("DELETE", Cluster.definitions + "/lifes.e.example")
    #expect(
      cluster.conditions("lifes.e.example").last
        == "Terminating True InstanceDeletionInProgress CustomResource deletion is in progress")
    let refused = cluster.create("Life", "b")
    #expect(refused.code == 405 && refused.json["reason"] == "MethodNotAllowed")
    #expect(
      refused.json["message"]
        == "create not allowed while custom resource definition is terminating"
    )
    let applied = cluster.patch(
      Cluster.path("Life") + "/b?fieldManager=m", Cluster.object("Life", "b"),
      type: "apply-patch+yaml")
    #expect(applied.code == 403)
    #expect(cluster.get(Cluster.path("Life")).json["items"]?.array?.count == 1)
    #expect(cluster.patch(Cluster.path("Life") + "/a", ["spec": ["x": 1]]).code == 200)
    #expect(cluster.harness.send("DELETE", Cluster.path("Life") + "/a").code == 200)
  }

  @Test(arguments: ["Pod", "Service", "Event", "Status"])
  func `a CRD may use the names of a built-in kind`(kind: String) {
    cluster.define(kind)
    let spec: JSONValue = ["spec": ["containers": 3, "empty": ""]]
    #expect(cluster.create(kind, "a", spec).json["spec"] == spec["spec"])
    #expect(cluster.get(Cluster.path(kind) + "/a/log").code == 404)
    #expect(cluster.get(Cluster.path(kind)).json["items"]?[0]?["spec"] == spec["spec"])
    for plural in ["pods", "services", "events"] {
      #expect(cluster.get("/api/v1/\(plural)").json["items"] == [])
    }
  }

  @Test func `a CRD appears in discovery as in Kubernetes`() throws {
    let scale: JSONValue = [
      "specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas",
    ]
    cluster.define(
      "Sub", names: ["shortNames": ["sb"], "categories": ["all", "mine"]],
      versions: [Cluster.version("v1", ["subresources": ["status": [:], "scale": scale]])])
    let lines = String(decoding: try RecordedTable.data("extensions.md"), as: UTF8.self)
      .split(separator: "\n")
    func recorded(after line: Substring) throws -> String {
      String(lines[try #require(lines.firstIndex(of: line)) + 1])
    }
    for path in ["/apis/e.example", "/apis/e.example/v1"] {
      #expect(cluster.get(path).body.text == (try recorded(after: "GET \(path)")))
    }
    // The recording is from Kubernetes 1.33, the last version that wrote a null creationTimestamp.
    let all = cluster.get(
      "/apis", accept: "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList")
    #expect(
      all.json["items"]?.array?.last?.text()
        == (try recorded(after: "item of the aggregated /apis")).replacing(
          #","creationTimestamp":null"#, with: ""))
    #expect(cluster.get("/apis").json["groups"]?.array?.last?["name"] == "e.example")
  }
}
