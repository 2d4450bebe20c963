import Base
import EtcdAPI
import Foundation
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// The cluster has the flow schemas and priority levels recorded from a new Kubernetes cluster.
@Suite struct `Flow control` {
  private let scenario = RBACScenario()
  private var harness: APIHarness { scenario.harness }
  private static let group = "/apis/flowcontrol.apiserver.k8s.io/v1/"
  private static let maps = "/api/v1/namespaces/w/configmaps"
  private static let node = ClientCertificate(
    commonName: "system:node:n1", organizations: ["system:nodes"])
  private static let leases = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/l"

  init() throws {
    let root = Foundation.URL(fileURLWithPath: #filePath + "/../../../..").standardized.path
    for plural in ["prioritylevelconfigurations", "flowschemas"] {
      let text = try String(
        contentsOfFile: "\(root)/Fixtures/kube-bootstrap/\(plural).json", encoding: .utf8)
      let list = try JSONValue(parsing: Bytes(text))
      for item in list["items"]?.array ?? list.array ?? [] {
        scenario.create(Self.group + plural, item)
      }
    }
    scenario.clusterRole("all", [["apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]]])
    scenario.bindCluster("all", to: RBACScenario.group("system:authenticated"))
  }

  /// Starts a server whose store calls are held, so that requests keep their seats.
  private func heldServer(seats: Int) -> APIHarnessServer {
    let server = harness.startServer { $0.seats = seats }
    server.holds = { _ in true }
    return server
  }

  private func metric(_ name: String, _ schema: String, of server: APIHarnessServer) -> Int? {
    let prefix = "apiserver_flowcontrol_\(name){flow_schema=\"\(schema)\""
    let line = server.core.flowControlMetrics.split(separator: "\n").first { $0.hasPrefix(prefix) }
    return line?.split(separator: " ").last.flatMap { Int($0) }
  }

  @Test(arguments: [
    ("admin", "system:masters", "/api/v1/pods", "exempt", "exempt"),
    ("alice", "team", "/readyz", "probes", "exempt"),
    ("alice", "team", "/api/v1/pods", "global-default", "global-default"),
    ("system:node:n1", "system:nodes", "/api/v1/nodes/n1", "system-node-high", "node-high"),
    ("system:node:n1", "system:nodes", "/api/v1/pods", "system-nodes", "system"),
    ("system:kube-scheduler", "x", leases, "system-leader-election", "leader-election"),
    (
      "system:serviceaccount:kube-system:a", "system:serviceaccounts", "/api/v1/pods",
      "kube-system-service-accounts", "workload-high"
    ),
    (
      "system:serviceaccount:w:a", "system:serviceaccounts", leases, "service-accounts",
      "workload-low"
    ),
  ])
  func `a response names the request's flow schema and priority level`(
    user: String, group: String, path: String, schema: String, level: String
  ) {
    func uid(_ path: String) -> String? {
      harness.send("GET", Self.group + path).json["metadata"]?["uid"]?.string
    }
    let user = ClientCertificate(commonName: user, organizations: [group])
    let fields = harness.send("GET", path, user: user).fields
    #expect(fields["x-kubernetes-pf-flowschema-uid"]?.text == uid("flowschemas/\(schema)") ?? "-")
    #expect(
      fields["x-kubernetes-pf-prioritylevel-uid"]?.text
        == uid("prioritylevelconfigurations/\(level)") ?? "-")
  }

  @Test func `a flooding flow fills only its own queues and further requests are rejected`() {
    let server = heldServer(seats: 1)
    let flood = (0..<400).map { _ in server.begin("GET", Self.maps, user: .alice) }
    let rejected = flood.compactMap { server.responses[$0] }
    #expect(rejected.allSatisfy { $0.code == 429 && $0.fields["retry-after"] == "1" })
    // A hand has 6 queues of 50.
    #expect(metric("current_inqueue_requests", "global-default", of: server) == 300)
    #expect(metric("rejected_requests_total", "global-default", of: server) == rejected.count)
    #expect((90..<100).contains(rejected.count))
    let others = [Self.node, .bob, .administrator].map { server.begin("GET", Self.maps, user: $0) }
    #expect(metric("current_executing_requests", "system-nodes", of: server) == 1)
    #expect(server.send("GET", "/livez", user: nil).code == 200)
    for _ in 0..<8 { server.release() }
    #expect(others.allSatisfy { server.responses[$0]?.code == 200 })
    #expect(flood.count { server.responses[$0]?.code == 200 } < 60)
    server.holds = { _ in false }
    server.release()
    #expect(flood.count { server.responses[$0]?.code == 200 } == 400 - rejected.count)
    #expect(metric("current_executing_requests", "global-default", of: server) == 0)
  }

  @Test func `a priority level borrows idle seats, and the lending levels can still use theirs`() {
    let server = heldServer(seats: 245)
    for _ in 0..<200 { _ = server.begin("GET", Self.maps, user: .alice) }
    // The level owns 20 seats, and borrows 10 from node-high, 10 from system, and 20 and 90 from
    // the workload levels.
    #expect(metric("current_executing_requests", "global-default", of: server) == 150)
    for _ in 0..<40 { _ = server.begin("GET", Self.maps, user: Self.node) }
    #expect(metric("current_executing_requests", "system-nodes", of: server) == 30)
  }

  @Test func `a queued request ends when its client leaves or after a quarter of its timeout`() {
    let server = heldServer(seats: 1)
    let ids = (0..<20).map { _ in server.begin("GET", Self.maps, user: .alice) }
    let waiting = metric("current_inqueue_requests", "global-default", of: server) ?? 0
    server.inject(.closed(ids[19]))
    #expect(metric("current_inqueue_requests", "global-default", of: server) == waiting - 1)
    harness.advance(.seconds(14))
    #expect(server.responses.isEmpty)
    harness.advance(.seconds(1))
    #expect(server.responses.values.map(\.code) == Array(repeating: 429, count: waiting - 1))
  }

  @Test func `a level without queues rejects requests immediately`() {
    #expect(harness.send("DELETE", Self.group + "flowschemas/global-default").code == 200)
    let server = heldServer(seats: 1)
    let last = (0..<10).map { _ in server.begin("GET", Self.maps, user: .alice) }[9]
    #expect(server.responses[last]?.code == 429)
    #expect(metric("current_inqueue_requests", "catch-all", of: server) == 0)
  }

  @Test func `watches and responses to stalled clients occupy no seats`() {
    for number in 0..<300 {
      scenario.create(
        Self.maps, ["kind": "ConfigMap", "metadata": ["name": .string("m\(number)")]])
    }
    let server = harness.startServer { $0.seats = 1 }
    var list = APIRequest(method: "GET", target: Self.maps + "?resourceVersion=0")
    list.certificate = .alice
    for _ in 0..<20 {
      let watch = server.begin("GET", "/api/v1/pods?watch=1", user: .alice)
      #expect(server.heads[watch]?.code == 200)
      #expect(server.completeResponse(server.beginUnread(list)) == nil)
    }
    #expect(server.send("GET", Self.maps + "/m1", user: .alice).code == 200)
  }

  /// Steps a core manually, so that its effects get no responses.
  private func step(_ core: inout APICore, _ events: [APICore.Event]) -> [APICore.Effect] {
    var effects: [APICore.Effect] = []
    core.step(events, at: harness.moment, into: &effects)
    return effects
  }

  @Test func `requests that wait for a webhook hold no seats`() {
    let hook: JSONValue = [
      "name": "slow.example.com", "clientConfig": ["url": "https://slow.example"],
      "admissionReviewVersions": ["v1"], "sideEffects": "None",
      "rules": [
        [
          "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"],
          "operations": ["*"],
        ]
      ],
    ]
    scenario.create(
      "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
      ["kind": "ValidatingWebhookConfiguration", "metadata": ["name": "h"], "webhooks": [hook]])
    var core = harness.startServer { $0.seats = 1 }.core
    var events = (0..<Int(30)).map { number -> APICore.Event in
      var request = APIRequest(
        method: "POST", target: Self.maps, body: Bytes(#"{"metadata": {"name": "m\#(number)"}}"#))
      request.certificate = .alice
      return .request(RequestID(UInt64(number)), request)
    }
    var calls = 0
    while !events.isEmpty {
      events = step(&core, events).compactMap { effect -> APICore.Event? in
        if case .callShell(_, .call) = effect { calls += 1 }
        guard case .store(.call(let id, let call)) = effect else { return nil }
        return .store(.completed(id, harness.store.execute(call)))
      }
    }
    #expect(calls == 30)
  }

  @Test func `protobuf lists are sent in chunks, and one user's many lists do not delay another's`()
  {
    let data: JSONValue = ["k": .string(String(repeating: "v", count: 1000))]
    for number in 0..<600 {
      scenario.create(
        Self.maps, ["kind": "ConfigMap", "metadata": ["name": .string("m\(number)")], "data": data])
    }
    var list = APIRequest(
      method: "GET", target: Self.maps + "?resourceVersion=0",
      fields: ["accept": "application/vnd.kubernetes.protobuf"])
    var core = harness.server.core
    var events = (0..<Int(10)).map { number -> APICore.Event in
      list.certificate = number == 9 ? .bob : .alice
      return .request(RequestID(10_000 + UInt64(number)), list)
    }
    var (ended, longest) = ([UInt64](), 0)
    for _ in 0..<200 {
      for case .body(let id, let bytes, let isLast) in step(&core, events) {
        if isLast { ended.append(id.number - 10_000) }
        longest = max(longest, bytes.count)
      }
      events = [.tick]
    }
    #expect(ended.count == 10 && ended.first == 9)
    #expect(longest <= ListStream.batchBytesMax + 2000)
  }

  @Test(arguments: [maps + "?watch=1&resourceVersion=0", "/openapi/v3/api/v1"])
  func `initial watch events and OpenAPI documents go to one client per event loop iteration`(
    path: String
  ) {
    for number in 0..<100 {
      scenario.create(
        Self.maps, ["kind": "ConfigMap", "metadata": ["name": .string("m\(number)")]])
    }
    var core = harness.server.core
    var request = APIRequest(method: "GET", target: path)
    request.certificate = .administrator
    var events = (10_000..<UInt64(10_020)).map { APICore.Event.request(RequestID($0), request) }
    var served: Set<RequestID> = []
    for _ in 0..<25 {
      let before = served.count
      for effect in step(&core, events) {
        if case .body(let id, _, _) = effect { served.insert(id) }
        if case .respond(let id, _) = effect { served.insert(id) }
      }
      #expect(served.count <= before + 1)
      events = [.tick]
    }
    #expect(served.count == 20)
  }

  @Test(arguments: [ClientCertificate.alice, .administrator])
  func `with 500 lists pending, probes and leader election are served first, then nodes`(
    lister: ClientCertificate
  ) {
    for number in 0..<300 {
      scenario.create(
        Self.maps, ["kind": "ConfigMap", "metadata": ["name": .string("m\(number)")]])
    }
    var core = harness.server.core
    func request(_ number: UInt64, _ path: String, _ user: ClientCertificate?) -> APICore.Event {
      var request = APIRequest(method: "GET", target: path + "?resourceVersion=0")
      request.certificate = user
      return .request(RequestID(10_000 + number), request)
    }
    func step(_ events: [APICore.Event]) -> (answered: [UInt64], slices: Int) {
      let effects = self.step(&core, events)
      let responded = effects.compactMap { effect -> UInt64? in
        guard case .respond(let id, let response) = effect, response.code == 200 else { return nil }
        return id.number - 10_000
      }
      return (responded, effects.count { if case .body = $0 { true } else { false } })
    }
    #expect(step((0..<500).map { request($0, Self.maps, lister) }).slices == 1)
    for _ in 0..<20 { #expect(step([.tick]).slices == 1) }
    let scheduler = ClientCertificate(commonName: "system:kube-scheduler", organizations: [])
    let urgent = step([
      request(501, "/api/v1/pods", Self.node), request(502, "/livez", nil),
      request(503, Self.maps + "/m1", scheduler),
    ])
    #expect(urgent.answered == [502, 503, 501] && urgent.slices == 1)
  }
}
