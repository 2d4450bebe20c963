import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// The two statuses are those in section 10 of `Fixtures/registry/extensions.md`.
@Suite struct `Admission policy status` {
  private func status(_ expressions: String..., resource: JSONValue = "deployments") throws
    -> String?
  {
    let rule: JSONValue = [
      "apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["CREATE"],
      "resources": [resource],
    ]
    let policy = StoredObject.of([
      "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicy",
      "metadata": ["name": "p", "generation": 1],
      "spec": [
        "matchConstraints": ["resourceRules": [rule]],
        "validations": .array(expressions.map { ["expression": .string($0)] }),
      ],
    ])
    var context = PlanContext(now: WallTime(milliseconds: 0), random: PRNG(seed: 1))
    let reconciler = PolicyStatusReconciler()
    let plan = reconciler.reconcile(.key(policy.key), in: ClusterView([policy]), context: &context)
    guard case .updateStatus(_, let json)? = plan.steps.first?.intents.first else { return nil }
    let after = ClusterView([StoredObject.of(.object(json))])
    #expect(reconciler.reconcile(.key(policy.key), in: after, context: &context) == .nothing)
    return json["status"]?.text()
  }

  private static let noWarnings = #"{"observedGeneration":1,"typeChecking":{}}"#

  @Test func `a policy that uses existing fields has no warning`() throws {
    let images = "object.spec.template.spec.containers.all(c, c.image.startsWith('a'))"
    #expect(try status("object.spec.replicas <= 5", images) == Self.noWarnings)
  }

  @Test func `a policy that uses a field that the kind lacks gets a warning`() throws {
    let recorded = #"""
      {"observedGeneration":1,"typeChecking":{"expressionWarnings":[\#
      {"fieldRef":"spec.validations[1].expression","warning":"apps/v1, Kind=Deployment: \#
      ERROR: <input>:1:12: undefined field 'nope'\n | object.spec.nope == 1\n | ...........^\n"}]}}
      """#
    #expect(try status("true", "object.spec.nope == 1") == recorded)
  }

  @Test func `a policy is not type-checked against kinds that it matches by wildcard`() throws {
    #expect(try status("object.spec.nope == 1", resource: "*") == Self.noWarnings)
  }
}
