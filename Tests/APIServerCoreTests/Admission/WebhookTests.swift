import Base
import EtcdAPI
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

@Suite struct `Admission webhooks` {
  private typealias Scenario = WebhookScenario
  private let scenario: Scenario

  init() throws { scenario = try Scenario() }

  private static func named(_ name: String, _ changes: JSONValue = [:]) -> JSONValue {
    Scenario.webhook(
      Scenario.merged(["name": .string("\(name).e.example")], changes), path: "/\(name)")
  }

  private static func adding(_ path: String, _ value: JSONValue) -> JSONValue {
    Scenario.patching(["op": "add", "path": .string(path), "value": value])
  }

  @Test(arguments: [("IfNeeded", true), ("IfNeeded", false), ("Never", true)])
  func `mutating webhooks run in configuration order and are reinvoked only if needed`(
    policy: String, isChangedLater: Bool
  ) {
    scenario.mutating(Self.named("b"), as: "second")
    scenario.mutating(Self.named("a", ["reinvocationPolicy": .string(policy)]), as: "first")
    scenario.respond = { path, _ in
      path == "/a" || isChangedLater ? Self.adding("/data\(path)", "set") : ["allowed": true]
    }
    #expect(scenario.createMap().json["data"]?["a"] == "set")
    #expect(scenario.calls[1].request["object"]?["data"]?["a"] == "set")
    let isReinvoked = policy == "IfNeeded" && isChangedLater
    #expect(scenario.paths == ["/a", "/b"] + (isReinvoked ? ["/a"] : []))
    let again = scenario.annotations["mutation.webhook.admission.k8s.io/round_1_index_0"]?.string
    #expect(
      again
        == (isReinvoked
          ? #"{"configuration":"first","webhook":"a.e.example","mutated":false}"# : nil))
  }

  // The expected responses of the next three tests come from kube-apiserver 1.33.
  @Test func `a webhook may patch the empty fields that Kubernetes always serializes`() {
    let pods: JSONValue = ["rules": Scenario.rules("pods")]
    scenario.mutating(Self.named("a", pods), Self.named("b", pods))
    scenario.respond = { path, _ in
      path == "/a"
        ? Scenario.patching(
          ["op": "remove", "path": "/status"],
          ["op": "add", "path": "/metadata/labels", "value": ["a": "b"]])
        : Scenario.patching(
          ["op": "add", "path": "/status/phase", "value": "Running"],
          ["op": "add", "path": "/spec/containers/0/resources/limits", "value": ["cpu": "1"]])
    }
    let pod = scenario.send("POST", Scenario.pods, Scenario.pod).json
    #expect(pod["status"]?["phase"] == "Pending", "\(pod)")
    #expect(pod["spec"]?["containers"]?[0]?["resources"]?["limits"] == ["cpu": "1"])
  }

  @Test func `a webhook may change the prefix of a generated name`() {
    scenario.mutating(Self.named("a"))
    scenario.respond = { _, _ in Self.adding("/metadata/generateName", "team-") }
    let created = scenario.send("POST", Scenario.maps, ["metadata": ["generateName": "m-"]]).json
    #expect(created["metadata"]?["name"]?.string?.dropLast(5) == "team-")
    #expect(scenario.createMap().json["metadata"]?["name"] == "c")
  }

  @Test func `a webhook may rename a Job, and its pods get the new name`() {
    scenario.mutating(Self.named("a", ["rules": Scenario.rules("jobs")]))
    scenario.respond = { _, _ in Self.adding("/metadata/name", "team-j") }
    let spec = Scenario.merged(Scenario.pod["spec"] ?? .null, ["restartPolicy": "Never"])
    let job = scenario.send(
      "POST", "/apis/batch/v1/namespaces/default/jobs",
      ["metadata": ["name": "j"], "spec": ["template": ["spec": spec]]]
    ).json
    #expect(job["spec"]?["template"]?["metadata"]?["labels"]?["job-name"] == "team-j")
  }

  @Test func `validating webhooks run concurrently and the first denial is reported`() {
    scenario.validating(Self.named("a"), Self.named("b"), Self.named("c"))
    scenario.respond = { path, _ in ["allowed": .bool(path == "/a"), "warnings": [.string(path)]] }
    let response = scenario.createMap()
    #expect(
      response.json["message"]?.string?.hasPrefix("admission webhook \"b.e.example\"") == true)
    #expect(scenario.paths == ["/a", "/b", "/c"] && response.warningFields.count == 3)
  }

  @Test func `webhooks are matched again after each patch`() {
    let selector: JSONValue = ["objectSelector": ["matchLabels": ["hook": "x"]]]
    scenario.mutating(Self.named("a", selector), Self.named("b", selector))
    scenario.respond = { _, _ in Self.adding("/metadata/labels", ["other": "y"]) }
    #expect(scenario.createMap().code == 201 && scenario.paths == ["/a"])
  }

  @Test func `a namespace selector matches namespace labels, or a Namespace's own labels`() {
    let selector: JSONValue = ["matchLabels": ["on": "yes"]]
    scenario.validating(
      Scenario.webhook(["rules": Scenario.rules("*"), "namespaceSelector": selector]))
    let requests: [(String, JSONValue, Int)] = [
      (Scenario.maps, Scenario.map(), 0), ("/api/v1/namespaces", ["metadata": ["name": "off"]], 0),
      ("/api/v1/namespaces", ["metadata": ["name": "on", "labels": ["on": "yes"]]], 1),
      ("/api/v1/namespaces/on/pods", Scenario.pod, 1),
      ("/api/v1/nodes", ["metadata": ["name": "n"]], 1),
      // A single `*` does not match subresources.
      ("/api/v1/namespaces/on/pods/p/eviction", ["metadata": ["name": "p"]], 0),
    ]
    for (path, body, count) in requests {
      #expect(
        scenario.send("POST", path, body).code == 201 && scenario.calls.count == count, "\(path)")
    }
  }

  @Test func `webhook calls add annotations to the audit log`() {
    scenario.mutating(Scenario.webhook())
    scenario.validating(Self.named("open", ["failurePolicy": "Ignore"]))
    scenario.respond = { path, _ in
      path == "/open"
        ? ["uid": "wrong"]
        : Scenario.merged(Self.adding("/data/a", "b"), ["auditAnnotations": ["k": "v"]])
    }
    scenario.createMap()
    let expected: [String: JSONValue] = [
      "mutation.webhook.admission.k8s.io/round_0_index_0":
        #"{"configuration":"m","webhook":"h.e.example","mutated":true}"#,
      "failed-open.validating.webhook.admission.k8s.io/round_0_index_0": "open.e.example",
      "h.e.example/k": "v",
    ]
    for (key, value) in expected { #expect(scenario.annotations[key] == value, "\(key)") }
  }

  @Test func `a webhook can request v1beta1 and then need not echo the uid`() {
    scenario.mutating(Scenario.webhook(["admissionReviewVersions": ["v2", "v1beta1", "v1"]]))
    let response = Scenario.merged(Self.adding("/data/a", "b"), ["patchType": .null])
    scenario.outcome = { _ in Scenario.jsonOutcome(["response": response]) }
    #expect(scenario.createMap().json["data"]?["a"] == "b")
    #expect(
      (try? JSONValue(parsing: scenario.calls[0].call.body))?["apiVersion"]
        == "admission.k8s.io/v1beta1")
  }

  // MARK: - Retries

  /// Runs `change` once, just before the store receives the next Txn.
  private func beforeCommit(_ change: @escaping () -> Void) {
    var pending: (() -> Void)? = change
    scenario.server.beforeCall = { if case .txn = $0 { pending.take()?() } }
  }

  /// Overwrites a stored object directly, bypassing the API servers.
  private func rewrite(_ key: ObjectKey, _ json: JSONValue) {
    let put = PutRequest(key: StoreKey.object(key).bytes, value: Bytes(json.text()))
    _ = scenario.harness.store.execute(.txn(TxnRequest(success: [RequestOp(request: .put(put))])))
  }

  @Test func `webhooks are not called again on a write retry if the AdmissionReview is unchanged`()
  {
    scenario.mutating(Self.named("a"))
    scenario.validating(Self.named("b"))
    let namespace = scenario.send("GET", "/api/v1/namespaces/default").json
    beforeCommit { rewrite(ObjectKey(.namespace, name: "default"), namespace) }
    let before = scenario.server.calls.count
    let created = scenario.send("POST", Scenario.maps, ["metadata": ["generateName": "g-"]]).json
    #expect(
      scenario.server.calls[before...].count { if case .txn = $0 { true } else { false } } == 2)
    #expect(scenario.paths == ["/a", "/b"])
    #expect(
      scenario.calls.allSatisfy {
        $0.request["object"]?["metadata"]?["uid"] == created["metadata"]?["uid"]
      })
  }

  @Test func `webhooks are called again after another writer changes the object`() {
    let created = scenario.createMap().json
    scenario.validating(Scenario.webhook())
    let key = ObjectKey(.configMap, namespace: "default", name: "c")
    beforeCommit { rewrite(key, Scenario.merged(created, ["data": ["k": "theirs"]])) }
    scenario.send("PATCH", Scenario.maps + "/c", ["data": ["a": "b"]], fields: Scenario.merge)
    #expect(scenario.calls.map { $0.request["object"]?["data"]?["k"] } == ["v", "theirs"])
    #expect(scenario.calls.first?.request["uid"] != scenario.calls.last?.request["uid"])
  }

  // MARK: - Patches

  @Test func `an injected container gets its defaults and its limits, and is validated`() {
    let limits: JSONValue = [["type": "Container", "default": ["cpu": "1"]]]
    scenario.create(
      "/api/v1/namespaces/default/limitranges",
      ["metadata": ["name": "l"], "spec": ["limits": limits]])
    scenario.mutating(Scenario.webhook(["rules": Scenario.rules("pods")]))
    scenario.respond = { _, _ in Self.adding("/spec/containers/-", ["name": "main", "image": "i"]) }
    #expect(scenario.send("POST", Scenario.pods, Scenario.pod).code == 422)
    scenario.respond = { _, _ in Self.adding("/spec/containers/-", ["name": "side", "image": "i"]) }
    let side = scenario.send("POST", Scenario.pods, Scenario.pod).json["spec"]?["containers"]?
      .array?.last
    #expect(side?["imagePullPolicy"] == "Always" && side?["resources"]?["limits"]?["cpu"] == "1")
  }

  @Test
  func `a webhook patch cannot change the namespace, the uid or fields outside a subresource`() {
    scenario.create(Scenario.pods, Scenario.pod)
    scenario.mutating(Scenario.webhook(["rules": Scenario.rules("*/*")]))
    scenario.respond = { _, _ in Self.adding("/metadata/namespace", "kube-system") }
    #expect(scenario.createMap().code == 400)
    scenario.respond = { _, _ in Self.adding("/metadata/uid", "mine") }
    let uid = scenario.createMap().json["metadata"]?["uid"]
    #expect(uid != nil && uid != "mine")
    #expect(scenario.send("DELETE", Scenario.maps + "/c").code == 500)
    scenario.respond = { _, _ in
      Scenario.patching(
        ["op": "add", "path": "/spec/hostname", "value": "h"],
        ["op": "add", "path": "/status/message", "value": "seen"])
    }
    let pod = scenario.send("PATCH", Scenario.pods + "/p/status", [:], fields: Scenario.merge).json
    #expect(pod["status"]?["message"] == "seen" && pod["spec"]?["hostname"] == nil)
  }

  @Test func `a patch can change a binding and an exec command`() {
    let status: JSONValue = [
      "addresses": [["type": "InternalIP", "address": "10.0.0.7"]],
      "daemonEndpoints": ["kubeletEndpoint": ["Port": 10_250]],
    ]
    scenario.create("/api/v1/nodes", ["metadata": ["name": "n2"], "status": status])
    scenario.create(Scenario.pods, Scenario.pod)
    scenario.mutating(Scenario.webhook(["rules": Scenario.rules("pods/binding", "pods/exec")]))
    scenario.respond = { _, _ in Self.adding("/target/name", "n2") }
    scenario.create(
      Scenario.pods + "/p/binding", ["metadata": ["name": "p"], "target": ["name": "n1"]])
    scenario.respond = { _, _ in Self.adding("/command/0", "nice") }
    let id = scenario.server.begin(
      "GET", Scenario.pods + "/p/exec?command=ls&stdout=1",
      fields: ["upgrade": "websocket", "connection": "Upgrade"])
    #expect(scenario.server.forwarded[id]?.node == "n2")
    #expect(
      scenario.server.forwarded[id]?.target
        == "/exec/default/p/main?command=nice&command=ls&output=1")
  }

  // MARK: - Services

  @Test func `a webhook Service is called at a ready endpoint under the Service's name`() {
    let base = "/api/v1/namespaces/default"
    let service: JSONValue = ["namespace": "default", "name": "hook", "path": "/a/b", "port": 8443]
    scenario.create(
      base + "/services",
      ["metadata": ["name": "hook"], "spec": ["ports": [["name": "tls", "port": 8443]]]])
    scenario.validating(Scenario.webhook(["clientConfig": ["service": service]]))
    let rejection = scenario.createMap().json["message"]?.string ?? ""
    #expect(
      rejection.hasSuffix(#":8443/a/b?timeout=2s": no endpoints available for service "hook""#))
    scenario.create(
      "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices",
      [
        "metadata": ["name": "any", "labels": ["kubernetes.io/service-name": "hook"]],
        "addressType": "IPv4",
        "ports": [["name": "other", "port": 1], ["name": "tls", "port": 9443]],
        "endpoints": [
          ["addresses": ["192.0.2.1"], "conditions": ["ready": false]],
          ["addresses": ["192.0.2.2"]],
        ],
      ])
    scenario.createMap()
    #expect(
      scenario.calls.map { "\($0.call.host) \($0.call.address ?? "") \($0.call.port)" } == [
        "hook.default.svc 192.0.2.2 9443"
      ])
  }
}
