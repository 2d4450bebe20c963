import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

@testable import APIServerCore

@Suite struct `Admission that controllers delegate to the API server` {
  private typealias Scenario = WebhookScenario
  private let scenario: Scenario
  private static let manager = ClientCertificate(
    commonName: "system:kube-controller-manager", organizations: [])
  private static let scheduler = ClientCertificate(
    commonName: "system:kube-scheduler", organizations: [])
  private static let map = WriteIntent.create(
    .configMap, JSONObject([.init(name: "metadata", value: ["name": "c", "namespace": "default"])]))

  init() throws {
    scenario = try Scenario()
    scenario.create(Scenario.pods, Scenario.pod)
    scenario.mutating(Scenario.webhook(["rules": Scenario.rules("*/*")]))
  }

  private var view: ClusterView { scenario.server.core.cache.view }

  private func pod() throws -> StoredObject {
    try #require(view[ObjectKey(.pod, namespace: "default", name: "p")])
  }

  private func post(_ body: Bytes, as user: ClientCertificate)
    -> DelegatedAdmissionRequest.AdmissionOutcome
  {
    var request = APIRequest(method: "POST", target: DelegatedAdmissionRequest.path, body: body)
    request.certificate = user
    let id = scenario.server.begin(request)
    let response = scenario.server.responses[id]
    return DelegatedAdmissionRequest.AdmissionOutcome(
      code: response?.code ?? 0, body: response?.body ?? Bytes())
  }

  private func delegate(_ intent: WriteIntent, as user: ClientCertificate = manager)
    -> DelegatedAdmissionRequest.AdmissionOutcome
  {
    let registry = ObjectRegistry(writer: "job-controller")
    return post(
      DelegatedAdmissionRequest(WriteStep([intent]), of: registry, manager: nil).body, as: user)
  }

  private func code(_ outcome: DelegatedAdmissionRequest.AdmissionOutcome) -> Int {
    if case .rejected(let rejection) = outcome { rejection.code } else { 200 }
  }

  @Test func `the server returns the Txn that the writer would build and writes nothing`() throws {
    let pod = try pod()
    var deletion = DeleteOptions(gracePeriodSeconds: 3, propagation: .foreground)
    deletion.disruption = PodDisruptionReason(reason: "Why", message: "because")
    var changed = pod.json
    changed.editMember("metadata") { $0["labels"] = ["a": "b"] }
    changed.editMember("status") { $0["message"] = "seen" }
    let intents: [WriteIntent] = [
      .update(from: pod, to: changed), .updateStatus(from: pod, to: changed),
      .bind(pod: pod, node: "n1"), .delete(pod, deletion),
    ]
    for intent in intents {
      let registry = ObjectRegistry(writer: "job-controller")
      var context = PlanContext(now: scenario.harness.moment.wall, random: PRNG(seed: 1))
      #expect(throws: WriteRejection.needsAPIServer(for: "admission webhook \"h.e.example\"")) {
        try registry.transaction(for: WriteStep([intent]), in: view, context: &context)
      }
      context.admission.isExempt = true
      let own = try registry.transaction(for: WriteStep([intent]), in: view, context: &context)
      #expect(
        delegate(intent) == .admitted(ObjectTransaction(compares: own.compares, writes: own.writes))
      )
    }
    #expect(try self.pod() == pod)
    let users = scenario.calls.map { $0.request["userInfo"]?["username"] }
    #expect(users == Array(repeating: "system:serviceaccount:kube-system:job-controller", count: 4))
  }

  @Test func `a webhook's denial is returned to the writer`() {
    scenario.respond = { _, _ in ["allowed": false, "status": ["code": 403, "message": "no"]] }
    guard case .rejected(let rejection) = delegate(Self.map) else {
      Issue.record("the step is not rejected")
      return
    }
    #expect(rejection.code == 403 && rejection.message.hasSuffix("denied the request: no"))
  }

  @Test
  func `a write based on an old object version is reported as outdated and calls no webhook`()
    throws
  {
    let old = try pod()
    scenario.send(
      "PATCH", Scenario.pods + "/p", ["metadata": ["labels": ["a": "b"]]], fields: Scenario.merge)
    #expect(delegate(.bind(pod: old, node: "n1")) == .outdated && scenario.calls.count == 1)
  }

  @Test
  func `only the control plane may delegate admission, and the scheduler not for every kind`()
    throws
  {
    let codes = [.alice, Self.scheduler, Self.manager, .administrator].map {
      code(delegate(Self.map, as: $0))
    }
    #expect(codes == [403, 403, 200, 200])
    #expect(code(delegate(.bind(pod: try pod(), node: "n1"), as: Self.scheduler)) == 200)
    #expect(scenario.calls.last?.request["userInfo"]?["username"] == "system:kube-scheduler")
  }

  @Test func `malformed delegated writes are rejected`() throws {
    let revision = JSONValue.number(try pod().modRevision)
    func intent(_ verb: JSONValue, _ key: JSONValue = "/registry/pods/default/p") -> JSONValue {
      ["verb": verb, "key": key, "revision": revision, "value": [:]]
    }
    let lists: [JSONValue] = [
      [intent("finalize")], [intent("bind")], [intent("update"), intent("delete")],
      [intent("create", "/nodes/n1/heartbeat")], [1], "none",
    ]
    for intents in lists {
      let body: JSONValue = ["writer": "w", "intents": intents]
      #expect(code(post(Bytes(body.text()), as: Self.manager)) == 400, "\(intents)")
    }
    #expect(code(post("{", as: Self.manager)) == 400)
  }
}
