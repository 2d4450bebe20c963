import Base
import EtcdAPI
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

@Suite struct `Admission webhooks` {
  private typealias Story = ExtensionStory
  private let story: Story

  init() throws { story = try Story() }

  private static func named(_ name: String, _ changes: JSONValue = [:]) -> JSONValue {
    Story.webhook(Story.merged(["name": .string("\(name).e.example")], changes), path: "/\(name)")
  }

  private static func adding(_ path: String, _ value: JSONValue) -> JSONValue {
    Story.patching(["op": "add", "path": .string(path), "value": value])
  }

  @Test(arguments: [("IfNeeded", true), ("IfNeeded", false), ("Never", true)])
  func `mutate in the order of their configurations, and again only if needed`(
    policy: String, isChangedLater: Bool
  ) {
    story.mutating(Self.named("b"), as: "second")
    story.mutating(Self.named("a", ["reinvocationPolicy": .string(policy)]), as: "first")
    story.respond = { path, _ in
      path == "/a" || isChangedLater ? Self.adding("/data\(path)", "set") : ["allowed": true]
    }
    #expect(story.createMap().json["data"]?["a"] == "set")
    #expect(story.calls[1].request["object"]?["data"]?["a"] == "set")
    let isReinvoked = policy == "IfNeeded" && isChangedLater
    #expect(story.paths == ["/a", "/b"] + (isReinvoked ? ["/a"] : []))
    let again = story.annotations["mutation.webhook.admission.k8s.io/round_1_index_0"]?.string
    #expect(
      again
        == (isReinvoked
          ? #"{"configuration":"first","webhook":"a.e.example","mutated":false}"# : nil))
  }

  // A kube-apiserver 1.33 gave the answers of the next three tests.
  @Test func `may patch the empty members that Go always writes`() {
    let pods: JSONValue = ["rules": Story.rules("pods")]
    story.mutating(Self.named("a", pods), Self.named("b", pods))
    story.respond = { path, _ in
      path == "/a"
        ? Story.patching(
          ["op": "remove", "path": "/status"],
          ["op": "add", "path": "/metadata/labels", "value": ["a": "b"]])
        : Story.patching(
          ["op": "add", "path": "/status/phase", "value": "Running"],
          ["op": "add", "path": "/spec/containers/0/resources/limits", "value": ["cpu": "1"]])
    }
    let pod = story.send("POST", Story.pods, Story.pod).json
    #expect(pod["status"]?["phase"] == "Pending", "\(pod)")
    #expect(pod["spec"]?["containers"]?[0]?["resources"]?["limits"] == ["cpu": "1"])
  }

  @Test func `may change the prefix of a generated name`() {
    story.mutating(Self.named("a"))
    story.respond = { _, _ in Self.adding("/metadata/generateName", "team-") }
    let made = story.send("POST", Story.maps, ["metadata": ["generateName": "m-"]]).json
    #expect(made["metadata"]?["name"]?.string?.dropLast(5) == "team-")
    #expect(story.createMap().json["metadata"]?["name"] == "c")
  }

  @Test func `may rename a job, whose pods then bear the new name`() {
    story.mutating(Self.named("a", ["rules": Story.rules("jobs")]))
    story.respond = { _, _ in Self.adding("/metadata/name", "team-j") }
    let spec = Story.merged(Story.pod["spec"] ?? .null, ["restartPolicy": "Never"])
    let job = story.send(
      "POST", "/apis/batch/v1/namespaces/default/jobs",
      ["metadata": ["name": "j"], "spec": ["template": ["spec": spec]]]
    ).json
    #expect(job["spec"]?["template"]?["metadata"]?["labels"]?["job-name"] == "team-j")
  }

  @Test func `validate side by side, and the first refusal counts`() {
    story.validating(Self.named("a"), Self.named("b"), Self.named("c"))
    story.respond = { path, _ in ["allowed": .bool(path == "/a"), "warnings": [.string(path)]] }
    let answer = story.createMap()
    #expect(answer.json["message"]?.string?.hasPrefix("admission webhook \"b.e.example\"") == true)
    #expect(story.paths == ["/a", "/b", "/c"] && answer.warningFields.count == 3)
  }

  @Test func `are selected anew after each patch`() {
    let selector: JSONValue = ["objectSelector": ["matchLabels": ["hook": "x"]]]
    story.mutating(Self.named("a", selector), Self.named("b", selector))
    story.respond = { _, _ in Self.adding("/metadata/labels", ["other": "y"]) }
    #expect(story.createMap().code == 201 && story.paths == ["/a"])
  }

  @Test func `are selected by the namespace's labels, which for a namespace are its own`() {
    let selector: JSONValue = ["matchLabels": ["on": "yes"]]
    story.validating(Story.webhook(["rules": Story.rules("*"), "namespaceSelector": selector]))
    let requests: [(String, JSONValue, Int)] = [
      (Story.maps, Story.map(), 0), ("/api/v1/namespaces", ["metadata": ["name": "off"]], 0),
      ("/api/v1/namespaces", ["metadata": ["name": "on", "labels": ["on": "yes"]]], 1),
      ("/api/v1/namespaces/on/pods", Story.pod, 1),
      ("/api/v1/nodes", ["metadata": ["name": "n"]], 1),
      // A lone star leaves subresources out.
      ("/api/v1/namespaces/on/pods/p/eviction", ["metadata": ["name": "p"]], 0),
    ]
    for (path, body, count) in requests {
      #expect(story.send("POST", path, body).code == 201 && story.calls.count == count, "\(path)")
    }
  }

  @Test func `leave their traces in the audit log`() {
    story.mutating(Story.webhook())
    story.validating(Self.named("open", ["failurePolicy": "Ignore"]))
    story.respond = { path, _ in
      path == "/open"
        ? ["uid": "wrong"]
        : Story.merged(Self.adding("/data/a", "b"), ["auditAnnotations": ["k": "v"]])
    }
    story.createMap()
    let expected: [String: JSONValue] = [
      "mutation.webhook.admission.k8s.io/round_0_index_0":
        #"{"configuration":"m","webhook":"h.e.example","mutated":true}"#,
      "failed-open.validating.webhook.admission.k8s.io/round_0_index_0": "open.e.example",
      "h.e.example/k": "v",
    ]
    for (key, value) in expected { #expect(story.annotations[key] == value, "\(key)") }
  }

  @Test func `speak v1beta1 if they ask for it, and need not echo the uid then`() {
    story.mutating(Story.webhook(["admissionReviewVersions": ["v2", "v1beta1", "v1"]]))
    let response = Story.merged(Self.adding("/data/a", "b"), ["patchType": .null])
    story.outcome = { _ in Story.answered(["response": response]) }
    #expect(story.createMap().json["data"]?["a"] == "b")
    #expect(
      (try? JSONValue(parsing: story.calls[0].call.body))?["apiVersion"]
        == "admission.k8s.io/v1beta1")
  }

  // MARK: - Attempts

  /// Runs `change` once, just before the store takes the next Txn.
  private func beforeCommit(_ change: @escaping () -> Void) {
    var pending: (() -> Void)? = change
    story.server.beforeCall = { if case .txn = $0 { pending.take()?() } }
  }

  /// Writes a stored object anew, behind the API servers' backs.
  private func rewrite(_ key: ObjectKey, _ json: JSONValue) {
    let put = PutRequest(key: StoreKey.object(key).bytes, value: Bytes(json.text()))
    _ = story.harness.store.answer(.txn(TxnRequest(success: [RequestOp(request: .put(put))])))
  }

  @Test func `are not asked again after a refused Txn that leaves their review as it was`() {
    story.mutating(Self.named("a"))
    story.validating(Self.named("b"))
    let namespace = story.send("GET", "/api/v1/namespaces/default").json
    beforeCommit { rewrite(ObjectKey(.namespace, name: "default"), namespace) }
    let before = story.server.calls.count
    let made = story.send("POST", Story.maps, ["metadata": ["generateName": "g-"]]).json
    #expect(story.server.calls[before...].count { if case .txn = $0 { true } else { false } } == 2)
    #expect(story.paths == ["/a", "/b"])
    #expect(
      story.calls.allSatisfy {
        $0.request["object"]?["metadata"]?["uid"] == made["metadata"]?["uid"]
      })
  }

  @Test func `are asked again after another writer has changed the object`() {
    let made = story.createMap().json
    story.validating(Story.webhook())
    let key = ObjectKey(.configMap, namespace: "default", name: "c")
    beforeCommit { rewrite(key, Story.merged(made, ["data": ["k": "theirs"]])) }
    story.send("PATCH", Story.maps + "/c", ["data": ["a": "b"]], fields: Story.merge)
    #expect(story.calls.map { $0.request["object"]?["data"]?["k"] } == ["v", "theirs"])
    #expect(story.calls.first?.request["uid"] != story.calls.last?.request["uid"])
  }

  // MARK: - What a patch can do

  @Test func `an injected container gets its defaults and its limits, and is validated`() {
    let limits: JSONValue = [["type": "Container", "default": ["cpu": "1"]]]
    story.make(
      "/api/v1/namespaces/default/limitranges",
      ["metadata": ["name": "l"], "spec": ["limits": limits]])
    story.mutating(Story.webhook(["rules": Story.rules("pods")]))
    story.respond = { _, _ in Self.adding("/spec/containers/-", ["name": "main", "image": "i"]) }
    #expect(story.send("POST", Story.pods, Story.pod).code == 422)
    story.respond = { _, _ in Self.adding("/spec/containers/-", ["name": "side", "image": "i"]) }
    let side = story.send("POST", Story.pods, Story.pod).json["spec"]?["containers"]?.array?.last
    #expect(side?["imagePullPolicy"] == "Always" && side?["resources"]?["limits"]?["cpu"] == "1")
  }

  @Test func `a patch cannot move an object, choose its uid or reach past a subresource`() {
    story.make(Story.pods, Story.pod)
    story.mutating(Story.webhook(["rules": Story.rules("*/*")]))
    story.respond = { _, _ in Self.adding("/metadata/namespace", "kube-system") }
    #expect(story.createMap().code == 400)
    story.respond = { _, _ in Self.adding("/metadata/uid", "mine") }
    let uid = story.createMap().json["metadata"]?["uid"]
    #expect(uid != nil && uid != "mine")
    #expect(story.send("DELETE", Story.maps + "/c").code == 500)
    story.respond = { _, _ in
      Story.patching(
        ["op": "add", "path": "/spec/hostname", "value": "h"],
        ["op": "add", "path": "/status/message", "value": "seen"])
    }
    let pod = story.send("PATCH", Story.pods + "/p/status", [:], fields: Story.merge).json
    #expect(pod["status"]?["message"] == "seen" && pod["spec"]?["hostname"] == nil)
  }

  @Test func `a patch changes a binding and a command`() {
    let status: JSONValue = [
      "addresses": [["type": "InternalIP", "address": "10.0.0.7"]],
      "daemonEndpoints": ["kubeletEndpoint": ["Port": 10_250]],
    ]
    story.make("/api/v1/nodes", ["metadata": ["name": "n2"], "status": status])
    story.make(Story.pods, Story.pod)
    story.mutating(Story.webhook(["rules": Story.rules("pods/binding", "pods/exec")]))
    story.respond = { _, _ in Self.adding("/target/name", "n2") }
    story.make(Story.pods + "/p/binding", ["metadata": ["name": "p"], "target": ["name": "n1"]])
    story.respond = { _, _ in Self.adding("/command/0", "nice") }
    let id = story.server.begin(
      "GET", Story.pods + "/p/exec?command=ls&stdout=1",
      fields: ["upgrade": "websocket", "connection": "Upgrade"])
    #expect(story.server.forwarded[id]?.node == "n2")
    #expect(
      story.server.forwarded[id]?.target == "/exec/default/p/main?command=nice&command=ls&output=1")
  }

  // MARK: - Services

  @Test func `behind a Service are called at a ready endpoint, under the Service's name`() {
    let base = "/api/v1/namespaces/default"
    let service: JSONValue = ["namespace": "default", "name": "hook", "path": "/a/b", "port": 8443]
    story.make(
      base + "/services",
      ["metadata": ["name": "hook"], "spec": ["ports": [["name": "tls", "port": 8443]]]])
    story.validating(Story.webhook(["clientConfig": ["service": service]]))
    let refusal = story.createMap().json["message"]?.string ?? ""
    #expect(
      refusal.hasSuffix(#":8443/a/b?timeout=2s": no endpoints available for service "hook""#))
    story.make(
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
    story.createMap()
    #expect(
      story.calls.map { "\($0.call.host) \($0.call.address ?? "") \($0.call.port)" } == [
        "hook.default.svc 192.0.2.2 9443"
      ])
  }
}
