import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

@Suite struct `Connections to pods` {
  private let scenario = RBACScenario()
  private let pods = "/api/v1/namespaces/w/pods"
  private let handshake: HeaderFields = ["upgrade": "websocket", "connection": "Upgrade"]

  init() {
    let status: JSONValue = [
      "addresses": [["type": "InternalIP", "address": "10.0.0.7"]],
      "daemonEndpoints": ["kubeletEndpoint": ["Port": 10_250]],
    ]
    scenario.create(
      "/api/v1/nodes", ["kind": "Node", "metadata": ["name": "n1"], "status": status])
    for (name, node): (JSONValue, JSONValue) in [("bound", "n1"), ("unbound", "")] {
      let spec: JSONValue = ["nodeName": node, "containers": [["name": "main", "image": "none"]]]
      scenario.create(pods, ["kind": "Pod", "metadata": ["name": name], "spec": spec])
    }
  }

  private func forwarded(_ path: String, as user: ClientCertificate = .administrator)
    -> NodeAgentRequest?
  {
    var fields = handshake
    fields.append("cookie", "secret")
    let id = scenario.harness.begin("GET", "\(pods)/bound/\(path)", user: user, fields: fields)
    return scenario.harness.server.forwarded[id]
  }

  @Test func `a connection is forwarded with its options and only the handshake headers`() {
    let targets = [
      "exec?command=a+b&command=&command=%26%0d%0a%C3%A9&stdin=True&stdout=1&tty=False":
        "/exec/w/bound/main?command=a%20b&command=&command=%26%0D%0A%C3%A9&input=1&output=1",
      "attach?command=sh&stderr=true&tty=true": "/attach/w/bound/main?error=1&tty=1",
      "portforward?ports=80,81": "/portForward/w/bound?port=80%2C81",
    ]
    for (path, target) in targets {
      let request = forwarded(path)
      #expect(request?.target == target && request?.fields == handshake)
    }
  }

  @Test func `invalid connections are rejected with Kubernetes' messages`() {
    let messages = [
      "nobody/exec": "pods \"nobody\" not found", "bound/exec": "Upgrade request required",
      "unbound/portforward": "pod unbound does not have a host assigned",
      "bound/attach?container=x": "container x is not valid for pod bound",
    ]
    for (path, message) in messages {
      #expect(scenario.harness.send("POST", "\(pods)/\(path)").json["message"]?.string == message)
    }
    #expect(scenario.harness.send("DELETE", "\(pods)/bound/exec").code == 405)
  }

  @Test func `a connection requires the create verb even with GET`() {
    scenario.role("read", [["apiGroups": [""], "resources": ["*"], "verbs": ["get"]]])
    scenario.role(
      "attach", [["apiGroups": [""], "resources": ["pods/attach"], "verbs": ["create"]]])
    for role in ["read", "attach"] { scenario.bind(role, to: RBACScenario.user("alice")) }
    for name in ["exec", "portforward"] {
      let message = scenario.forbiddenStatus(.alice, "GET", "\(pods)/bound/\(name)")["message"]?
        .string
      #expect(message?.contains("cannot create resource \"pods/\(name)\"") == true)
    }
    #expect(forwarded("attach", as: .alice) != nil)
  }
}
