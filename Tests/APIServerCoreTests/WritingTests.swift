import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// The expected codes, reasons and messages are those of kube-apiserver 1.33.13.
@Suite struct `Creates and updates of objects` {
  private let maps = "/api/v1/namespaces/v/configmaps"
  private let map: JSONValue = [
    "apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": "cf"], "data": ["a": "1"],
  ]
  private static let modified =
    "the object has been modified; please apply your changes to the latest version and try again"

  private func harness() -> APIHarness {
    let harness = APIHarness()
    let created = harness.send("POST", "/api/v1/namespaces", body: ["metadata": ["name": "v"]])
    #expect(created.code == 201)
    return harness
  }

  @Test func `a created object has its system-generated metadata`() {
    let harness = harness()
    let created = harness.send("POST", maps, body: map)
    #expect(created.code == 201)
    #expect(created.json["metadata"]?["namespace"] == "v")
    #expect(created.json["metadata"]?["uid"]?.string?.utf8.count == 36)
    #expect(created.json["metadata"]?["resourceVersion"]?.string == "\(harness.store.revision)")
    #expect(created.json["metadata"]?["creationTimestamp"] == "2024-01-02T03:04:05Z")
    #expect(harness.send("GET", "\(maps)/cf").json == created.json)
  }

  @Test func `creating a duplicate name returns 409`() {
    let harness = harness()
    harness.send("POST", maps, body: map)
    let again = harness.send("POST", maps, body: map)
    #expect(again.code == 409)
    #expect(
      again.json == [
        "kind": "Status", "apiVersion": "v1", "metadata": [:], "status": "Failure",
        "message": "configmaps \"cf\" already exists", "reason": "AlreadyExists",
        "details": ["name": "cf", "kind": "configmaps"], "code": 409,
      ])
  }

  @Test func `generateName produces a random name`() throws {
    let harness = harness()
    let created = harness.send("POST", maps, body: map.with("metadata", ["generateName": "c-"]))
    let name = try #require(created.json["metadata"]?["name"]?.string)
    #expect(name.hasPrefix("c-") && name.utf8.count == 7)
    let nameless = harness.send("POST", maps, body: map.with("metadata", [:]))
    #expect(nameless.code == 422)
    #expect(nameless.json["details"]?["causes"]?[0]?["field"] == "metadata.name")
  }

  @Test func `a create with a resourceVersion is rejected unless it is a dry run`() {
    let harness = harness()
    let body = map.with("metadata.resourceVersion", "7")
    let rejected = harness.send("POST", maps, body: body)
    #expect(rejected.code == 500)
    #expect(rejected.json["reason"] == nil)
    #expect(
      rejected.json["message"] == "resourceVersion should not be set on objects to be created")
    #expect(harness.send("POST", "\(maps)?dryRun=All", body: body).code == 201)
  }

  @Test func `a dry run writes nothing and responds as if it had`() {
    let harness = harness()
    let before = harness.store.revision
    let dryRun = harness.send("POST", "\(maps)?dryRun=All", body: map)
    #expect(dryRun.code == 201)
    #expect(dryRun.json["metadata"]?["uid"] != nil)
    #expect(dryRun.json["metadata"]?["resourceVersion"] == nil)
    #expect(harness.store.revision == before)
    harness.send("POST", maps, body: map)
    let now = harness.store.revision
    let changed = harness.send(
      "PUT", "\(maps)/cf?dryRun=All", body: map.with("data.a", "2"))
    #expect(changed.code == 200 && changed.json["data"]?["a"] == "2")
    #expect(changed.json["metadata"]?["resourceVersion"]?.string == "\(now)")
    let deleted = harness.send("DELETE", "\(maps)/cf?dryRun=All")
    #expect(deleted.code == 200 && deleted.json["status"] == "Success")
    #expect(harness.store.revision == now)
  }

  @Test func `an update replaces the object version that the client has read`() {
    let harness = harness()
    let created = harness.send("POST", maps, body: map).json
    let changed = harness.send("PUT", "\(maps)/cf", body: created.with("data", ["a": "2"]))
    #expect(changed.code == 200)
    #expect(changed.json["metadata"]?["uid"] == created["metadata"]?["uid"])
    let stale = harness.send("PUT", "\(maps)/cf", body: created.with("data", ["a": "3"]))
    #expect(stale.code == 409)
    #expect(stale.json["reason"] == "Conflict")
    #expect(
      stale.json["message"]?.string
        == "Operation cannot be fulfilled on configmaps \"cf\": \(Self.modified)")
    #expect(stale.json["details"] == ["name": "cf", "kind": "configmaps"])
    // Without a resourceVersion, it replaces the current object.
    #expect(harness.send("PUT", "\(maps)/cf", body: map.with("data", ["a": "4"])).code == 200)
  }

  @Test func `an update that changes nothing writes nothing`() {
    let harness = harness()
    let created = harness.send("POST", maps, body: map).json
    let revision = harness.store.revision
    let same = harness.send("PUT", "\(maps)/cf", body: created)
    #expect(same.code == 200 && same.json == created)
    #expect(harness.store.revision == revision)
  }

  @Test func `an update must name the same object as the path`() {
    let harness = harness()
    harness.send("POST", maps, body: map)
    let renamed = harness.send("PUT", "\(maps)/cf", body: map.with("metadata.name", "zz"))
    #expect(renamed.code == 400)
    #expect(
      renamed.json["message"]
        == "the name of the object (zz) does not match the name on the URL (cf)")
    let moved = harness.send("PUT", "\(maps)/cf", body: map.with("metadata.namespace", "w"))
    #expect(moved.code == 400)
    #expect(
      moved.json["message"]
        == "the namespace of the provided object does not match the namespace sent on the request")
    #expect(harness.send("PUT", "\(maps)/no", body: map.with("metadata.name", "no")).code == 404)
  }

  @Test func `a uid is a precondition`() {
    let harness = harness()
    let created = harness.send("POST", maps, body: map).json
    let uid = created["metadata"]?["uid"]?.string ?? ""
    let other = harness.send("PUT", "\(maps)/cf", body: map.with("metadata.uid", "zz"))
    #expect(other.code == 409)
    #expect(
      other.json["message"]?.string == """
        Operation cannot be fulfilled on configmaps "cf": StorageError: invalid object, Code: 4, \
        Key: /registry/configmaps/v/cf, ResourceVersion: 0, AdditionalErrorMsg: Precondition \
        failed: UID in precondition: zz, UID in object meta: \(uid)
        """)
  }

  @Test func `a PUT creates a Lease but updates it only with a resourceVersion`() {
    let harness = harness()
    let leases = "/apis/coordination.k8s.io/v1/namespaces/v/leases"
    let lease: JSONValue = ["metadata": ["name": "l"], "spec": ["holderIdentity": "me"]]
    #expect(harness.send("PUT", "\(leases)/l", body: lease).code == 201)
    let blind = harness.send("PUT", "\(leases)/l", body: lease.with("spec.holderIdentity", "you"))
    #expect(blind.code == 422)
    #expect(
      blind.json["details"]?["causes"]?[0] == [
        "reason": "FieldValueInvalid",
        "message": "Invalid value: 0x0: must be specified for an update",
        "field": "metadata.resourceVersion",
      ])
    let wrong = harness.send(
      "PUT", "\(leases)/none",
      body: lease.with("metadata", ["name": "none", "uid": "zz"]))
    #expect(wrong.code == 409)
    #expect(
      wrong.json["message"] == """
        Operation cannot be fulfilled on leases.coordination.k8s.io "none": StorageError: invalid \
        object, Code: 4, Key: /registry/leases/v/none, ResourceVersion: 0, AdditionalErrorMsg: \
        Precondition failed: UID in precondition: zz, UID in object meta:\u{20}
        """)
  }

  @Test(arguments: [
    ("POST", "/api/v1/configmaps", 405), ("PUT", "/api/v1/namespaces/v/configmaps", 405),
    ("POST", "/api/v1/namespaces/v/configmaps/cf", 405), ("DELETE", "/api/v1/namespaces", 405),
    ("POST", "/api/v1/namespaces/v/nothings", 404), ("POST", "/api/v9/namespaces", 404),
    ("PUT", "/api/v1/namespaces/v/configmaps/cf/nothing", 404),
  ])
  func `an unsupported method or an unknown path is rejected`(
    method: String, path: String, code: Int
  ) {
    let response = harness().send(method, path, body: map)
    #expect(response.code == code)
    #expect(response.json["reason"] == (code == 405 ? "MethodNotAllowed" : "NotFound"))
    #expect(
      response.json["message"]?.string
        == (code == 405
          ? "the server does not allow this method on the requested resource"
          : "the server could not find the requested resource"))
  }

  @Test func `nothing can be created in a missing or terminating namespace`() {
    let harness = harness()
    let absent = harness.send("POST", "/api/v1/namespaces/none/configmaps", body: map)
    #expect(absent.code == 404)
    #expect(absent.json["message"] == "namespaces \"none\" not found")
    let terminating = harness.send("DELETE", "/api/v1/namespaces/v")
    #expect(terminating.code == 200)
    #expect(terminating.json["kind"] == "Namespace")
    #expect(terminating.json["status"]?["phase"] == "Terminating")
    let late = harness.send("POST", maps, body: map)
    #expect(late.code == 403)
    #expect(
      late.json["message"] == """
        configmaps "cf" is forbidden: unable to create new content in namespace v because it is \
        being terminated
        """)
    #expect(
      late.json["details"]?["causes"] == [
        [
          "reason": "NamespaceTerminating", "message": "namespace v is being terminated",
          "field": "metadata.namespace",
        ]
      ])
  }

  /// The signed certificate would authenticate the user that the request names.
  @Test func `a CertificateSigningRequest records its requester regardless of its body`() {
    let harness = APIHarness()
    let path = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
    let spec: JSONValue = [
      "request": "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0K",
      "signerName": "kubernetes.io/kube-apiserver-client", "usages": ["client auth"],
      "username": "root", "uid": "0", "groups": ["system:masters"], "extra": ["a": ["b"]],
    ]
    let user = ClientCertificate(commonName: "eve", organizations: ["system:masters"])
    func expectRequester(_ response: APIResponse) {
      #expect(response.code == 201, "\(response.body)")
      #expect(response.json["spec"]?["username"] == "eve")
      #expect(response.json["spec"]?["uid"] == nil)
      #expect(response.json["spec"]?["groups"] == ["system:masters", "system:authenticated"])
      #expect(response.json["spec"]?["extra"]?["a"] == nil)
    }
    expectRequester(
      harness.send(
        "POST", path, user: user, body: ["metadata": ["name": "one"], "spec": spec]))
    expectRequester(
      harness.send(
        "PATCH", "\(path)/two?fieldManager=m", user: user,
        fields: ["content-type": "application/apply-patch+yaml"],
        body: [
          "apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest",
          "metadata": ["name": "two"], "spec": spec,
        ]))
  }
}

extension JSONValue {
  /// Returns the value with one member changed. `path` is a dotted path, such as `metadata.name`.
  func with(_ path: String, _ value: JSONValue?) -> JSONValue {
    with(path.split(separator: ".").map(String.init)[...], value)
  }

  private func with(_ path: ArraySlice<String>, _ value: JSONValue?) -> JSONValue {
    guard let name = path.first else { return value ?? .null }
    let rest = path.dropFirst()
    var object = self.object ?? JSONObject()
    object[name] = rest.isEmpty ? value : (object[name] ?? [:]).with(rest, value)
    return .object(object)
  }
}
