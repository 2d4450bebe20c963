import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// Tests the API server's part of `kubectl logs`, with kube-apiserver's messages (registry/core/pod
/// LogLocation, core validation ValidatePodLogOptions).
@Suite struct `Logs of pods` {
  private let harness = APIHarness()

  init() {
    harness.send(
      "POST", "/api/v1/namespaces",
      body: ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "w"]])
    node("n1", port: 41_001)
    node("hollow", port: nil)
    pod("one", on: "n1", containers: ["main"])
    pod("two", on: "n1", containers: ["a", "b"])
    pod("unbound", on: nil, containers: ["main"])
    pod("light", on: "hollow", containers: ["main"])
    let running: JSONValue = ["running": ["startedAt": "2024-01-02T03:04:05Z"]]
    for (name, containers) in [("one", ["main"]), ("two", ["a", "b"]), ("light", ["main"])] {
      status(of: name, containers.map { Self.status($0, running) })
    }
  }

  private static func status(
    _ container: String, _ state: JSONValue, last: JSONValue = [:]
  ) -> JSONValue {
    ["name": .string(container), "state": state, "lastState": last]
  }

  private func status(of pod: String, _ containers: [JSONValue]) {
    let path = "/api/v1/namespaces/w/pods/\(pod)/status"
    let changed = harness.send(
      "PATCH", path, fields: ["content-type": "application/merge-patch+json"],
      body: ["status": ["phase": "Running", "containerStatuses": .array(containers)]])
    #expect(changed.code == 200, "\(changed.body)")
  }

  private func node(_ name: String, port: Int64?) {
    let created: JSONValue = [
      "apiVersion": "v1", "kind": "Node", "metadata": ["name": .string(name)],
    ]
    #expect(harness.send("POST", "/api/v1/nodes", body: created).code == 201)
    var status = JSONObject()
    status["addresses"] = [
      ["type": "Hostname", "address": "vm"], ["type": "InternalIP", "address": "10.0.0.7"],
    ]
    if let port {
      status["daemonEndpoints"] = ["kubeletEndpoint": ["Port": .number(JSONNumber(port))]]
    }
    let complete: JSONValue = [
      "apiVersion": "v1", "kind": "Node", "metadata": ["name": .string(name)],
      "status": .object(status),
    ]
    #expect(harness.send("PUT", "/api/v1/nodes/\(name)/status", body: complete).code == 200)
  }

  private func pod(_ name: String, on node: String?, containers: [String]) {
    var spec = JSONObject()
    spec["containers"] = .array(containers.map { ["name": .string($0), "image": "none"] })
    if let node { spec["nodeName"] = .string(node) }
    let created = harness.send(
      "POST", "/api/v1/namespaces/w/pods",
      body: [
        "apiVersion": "v1", "kind": "Pod", "metadata": ["name": .string(name)],
        "spec": .object(spec),
      ])
    #expect(created.code == 201, "\(created.json.text())")
  }

  private func forwarded(_ pod: String, _ query: String = "") -> NodeAgentRequest? {
    let id = harness.begin("GET", "/api/v1/namespaces/w/pods/\(pod)/log\(query)")
    harness.runUntilIdle()
    return harness.server.forwarded[id]
  }

  private func rejection(_ pod: String, _ query: String = "") -> (code: Int, message: String) {
    let response = harness.send("GET", "/api/v1/namespaces/w/pods/\(pod)/log\(query)")
    return (response.code, response.json["message"]?.string ?? "")
  }

  @Test func `a log request is forwarded to the agent of the pod's node`() {
    #expect(
      forwarded("one")
        == NodeAgentRequest(
          node: "n1", address: "10.0.0.7", port: 41_001, method: "GET",
          target: "/containerLogs/w/one/main"))
    #expect(forwarded("two", "?container=b")?.target == "/containerLogs/w/two/b")
  }

  @Test func `every log option is forwarded`() {
    let end: JSONValue = ["terminated": ["exitCode": 1, "startedAt": "2024-01-02T03:04:05Z"]]
    status(of: "one", [Self.status("main", ["running": [:]], last: end)])
    let query = "?follow=True&previous=1&timestamps=&tailLines=5&limitBytes=7&sinceSeconds=9"
    #expect(
      forwarded("one", query)?.target == "/containerLogs/w/one/main?follow=true&previous=true"
        + "&timestamps=true&tailLines=5&limitBytes=7&sinceSeconds=9")
    #expect(
      forwarded("one", "?follow=False&sinceTime=2026-11-22T12%3A00%3A00%2B02%3A00")?.target
        == "/containerLogs/w/one/main?sinceTime=2026-11-22T10:00:00.000000Z")
  }

  @Test func `a request must name a valid container if the pod has several`() {
    #expect(
      rejection("two")
        == (400, "a container name must be specified for pod two, choose one of: [a b]"))
    #expect(rejection("two", "?container=c") == (400, "container c is not valid for pod two"))
  }

  /// The messages and the code are those of the kubelet's validateContainerLogStatus.
  @Test(arguments: [
    ("ContainerCreating", "ContainerCreating"), ("PodInitializing", "PodInitializing"),
    ("CreateContainerConfigError", "CreateContainerConfigError"),
    ("ErrImagePull", "image can't be pulled"),
    ("ImagePullBackOff", "trying and failing to pull image"),
  ])
  func `a request for a waiting container is rejected with the waiting reason`(
    reason: String, text: String
  ) {
    pod("w", on: "n1", containers: ["c"])
    status(of: "w", [Self.status("c", ["waiting": ["reason": .string(reason)]])])
    #expect(
      rejection("w") == (400, "container \"c\" in pod \"w\" is waiting to start: \(text)"))
    #expect(
      rejection("w", "?previous=True")
        == (400, "previous terminated container \"c\" in pod \"w\" not found"))
  }

  @Test func `a pod that its node has not started is reported as waiting`() {
    pod("w", on: "n1", containers: ["c"])
    #expect(
      rejection("w")
        == (400, "container \"c\" in pod \"w\" is waiting to start: ContainerCreating"))
    #expect(
      rejection("w", "?previous=true")
        == (400, "previous terminated container \"c\" in pod \"w\" not found"))
  }

  @Test func `a crashed container's log is that of its last instance`() {
    let end: JSONValue = ["terminated": ["exitCode": 1, "startedAt": "2024-01-02T03:04:05Z"]]
    pod("crashed", on: "n1", containers: ["c", "never"])
    status(
      of: "crashed",
      [
        Self.status("c", ["waiting": ["reason": "CrashLoopBackOff"]], last: end),
        Self.status("never", ["terminated": ["exitCode": 137]]),
      ])
    #expect(forwarded("crashed", "?container=c")?.target == "/containerLogs/w/crashed/c")
    #expect(
      forwarded("crashed", "?container=c&previous=1")?.target
        == "/containerLogs/w/crashed/c?previous=true")
    #expect(
      rejection("crashed", "?container=never")
        == (400, "container \"never\" in pod \"crashed\" is terminated"))
  }

  @Test func `an unscheduled pod's log returns 204`() {
    let response = harness.send("GET", "/api/v1/namespaces/w/pods/unbound/log")
    #expect(response.code == 204 && response.body.isEmpty)
    #expect(response.fields["content-type"] == nil)
  }

  @Test func `a request is rejected if the node serves no logs`() {
    #expect(rejection("light") == (501, "the agent of node \"hollow\" does not serve logs"))
  }

  @Test func `a missing pod's log returns 404`() {
    #expect(rejection("none") == (404, "pods \"none\" not found"))
  }

  @Test(arguments: [
    ("tailLines=-1", "tailLines: Invalid value: -1: must be greater than or equal to 0"),
    ("limitBytes=0", "limitBytes: Invalid value: 0: must be greater than 0"),
    ("sinceSeconds=0", "sinceSeconds: Invalid value: 0: must be greater than 0"),
    (
      "sinceSeconds=1&sinceTime=2026-11-22T10%3A00%3A00Z",
      "Forbidden: at most one of `sinceTime` or `sinceSeconds` may be specified"
    ),
  ])
  func `out-of-range options are rejected`(query: String, message: String) {
    #expect(rejection("one", "?" + query) == (422, "PodLogOptions \"one\" is invalid: \(message)"))
  }

  @Test func `options that are not valid numbers or times are rejected`() {
    #expect(
      rejection("one", "?tailLines=x")
        == (400, "strconv.ParseInt: parsing \"x\": invalid syntax"))
    #expect(rejection("one", "?sinceTime=yesterday").code == 400)
  }

  @Test func `reading logs requires the get verb on pods/log`() {
    let bob = ClientCertificate(commonName: "bob", organizations: [])
    let response = harness.send("GET", "/api/v1/namespaces/w/pods/one/log", user: bob)
    #expect(response.code == 403)
    #expect(
      response.json["message"]?.string?.contains(
        "cannot get resource \"pods/log\" in API group \"\" in the namespace \"w\"") == true)
  }
}
