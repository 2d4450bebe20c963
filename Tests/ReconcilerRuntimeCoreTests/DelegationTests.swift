import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Registry
import Testing

@Suite struct `Reconciler writes that require admission by webhooks and policies` {
  private let stage = ComponentHarness()
  private static let nodeKey = StoreKey.object(ObjectKey(.node, name: "made"))
  private static let extraKey = StoreKey.desiredPod(node: "n1", uid: "beside")
  private static let blocker = StoreKey.actualNode("blocker")
  private static let rules: JSONValue = [
    ["apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["nodes"]]
  ]
  /// The API server's response for an admitted step.
  private static let admitted = DelegatedAdmissionRequest.AdmissionOutcome.admitted(
    ObjectTransaction(writes: [.put(key: nodeKey, value: #"{"metadata":{"name":"made"}}"#)]))

  private func configure(_ plural: String, _ field: String, _ value: JSONValue) throws {
    let kind = try #require(Kind.storedKind(plural: plural))
    let json: JSONValue = ["metadata": ["name": "a"], field: value]
    stage.store.put(.object(ObjectKey(kind, name: "a")), Bytes(json.text()))
  }

  private func addWebhook() throws {
    try configure(
      "mutatingwebhookconfigurations", "webhooks", [["name": "h", "rules": Self.rules]])
  }

  private func addPolicy(_ expression: JSONValue, paramKind: JSONValue = .null) throws {
    let policy: JSONValue = [
      "matchConstraints": ["resourceRules": Self.rules], "paramKind": paramKind,
      "validations": [["expression": expression]],
    ]
    let binding: JSONValue = [
      "policyName": "a", "validationActions": ["Deny"], "paramRef": ["name": "prm"],
    ]
    try configure("validatingadmissionpolicies", "spec", policy)
    try configure("validatingadmissionpolicybindings", "spec", binding)
  }

  /// Starts a reconciler that creates a Node and one other key, unless the blocker key exists.
  private func start() -> Process {
    let script = ScriptedReconciler { view in
      guard view[Self.extraKey] == nil, view[Self.blocker] == nil else { return .nothing }
      let node = JSONObject([.init(name: "metadata", value: ["name": "made"])])
      let intents: [WriteIntent] = [
        .create(.node, node), .put(Self.extraKey, JSONObject(), from: nil),
      ]
      return ReconcilePlan([WriteStep(intents, guards: [.absent(Self.blocker)])])
    }
    let process = stage.start([script]) { $0.hasAdmissionRules = true }
    stage.settle()
    return process
  }

  private func respond(_ process: Process, _ outcome: DelegatedAdmissionRequest.AdmissionOutcome)
    throws
  {
    try #require(process.delegated.count == 1)
    process.send(.admitted(process.delegated.removeFirst().ticket, outcome))
    stage.settle()
  }

  private var revisions: [Int64] {
    [Self.nodeKey, Self.extraKey].flatMap { stage.store.keys(under: $0.bytes) }.map(\.modRevision)
  }

  @Test func `a write waits for admission by an API server, and then commits atomically`() throws {
    try addWebhook()
    let process = start()
    #expect(revisions.isEmpty)
    try respond(process, Self.admitted)
    #expect(revisions == [stage.store.revision, stage.store.revision] && process.delegated.isEmpty)
  }

  @Test func `a write's preconditions still apply after it waited for admission`() throws {
    try addWebhook()
    let process = start()
    stage.store.put(Self.blocker, "{}")
    try respond(process, Self.admitted)
    #expect(revisions.isEmpty && process.component.status.reconcilers[0].counters.conflicts == 1)
  }

  @Test func `a write is not committed if leadership is lost while it awaits admission`() throws {
    try addWebhook()
    let first = start()
    first.isPaused = true
    let second = start()
    stage.advance(.seconds(15))
    #expect(second.delegated.count == 1)
    first.isMuted = { _ in true }
    first.isPaused = false
    try respond(first, Self.admitted)
    #expect(revisions.isEmpty)
  }

  @Test(arguments: [DelegatedAdmissionRequest.AdmissionOutcome.outdated, .rejected(.failed("no"))])
  func `a write that is not admitted is planned again`(
    outcome: DelegatedAdmissionRequest.AdmissionOutcome
  )
    throws
  {
    try addWebhook()
    let process = start()
    try respond(process, outcome)
    stage.advance(.seconds(2))
    #expect(revisions.isEmpty && process.delegated.count == 1)
  }

  @Test(arguments: [("made", 2), ("other", 0)])
  func `policies are evaluated locally without an API server`(name: String, written: Int) throws {
    try addPolicy(
      .string(
        "object.metadata.name == '\(name)' && request.userInfo.username.endsWith(':script-controller')"
      ))
    #expect(start().delegated.isEmpty && revisions.count == written)
  }

  @Test(arguments: [("Namespace", 0), ("Secret", 1)])
  func `a policy is evaluated locally only if the component watches its params`(
    kind: String, delegatedCount: Int
  )
    throws
  {
    stage.store.put(.object(ObjectKey(.namespace, name: "prm")), #"{"metadata":{"name":"prm"}}"#)
    try addPolicy(
      "params.metadata.name == 'prm'", paramKind: ["apiVersion": "v1", "kind": .string(kind)])
    #expect(start().delegated.count == delegatedCount && revisions.isEmpty == (delegatedCount == 1))
  }

  @Test func `a write is sent to an API server if a policy uses the authorizer`() throws {
    try addPolicy("authorizer.path('/healthz').check('get').allowed()")
    #expect(start().delegated.count == 1)
  }
}
