import JSON
import Objects
import ReconcilerKit
import Schemas

extension AdmissionChain {
  /// Says why a binding's params cannot be had.
  private struct MissingParams: Error {
    let text: String
  }

  /// A policy that denied the reviews of access would shut out every client that asks them first.
  private static let unjudgedGroups = ["authentication.k8s.io", "authorization.k8s.io"]

  func askPolicies(notes: inout AdmissionNotes) throws(Rejection) {
    guard !Self.unjudgedGroups.contains(request.resource.group) else { return }
    var judgement = PolicyDecisions()
    var byVersion: [String: ExpressionInputs] = [:]
    for (policy, bindings) in view.admission.bound {
      guard let version = try version(for: policy.filter) else { continue }
      let paramKind = policy.paramKind.flatMap {
        view.keptKind(apiVersion: $0.apiVersion, name: $0.name)
      }
      if let named = policy.paramKind, paramKind == nil {
        guard server != nil else { throw Self.need(of: policy) }
        judgement.misconfigured(
          policy, nil,
          "failed to find resource referenced by paramKind: '\(named.apiVersion), Kind=\(named.name)'"
        )
        continue
      }
      for binding in bindings where try self.version(for: binding.filter) != nil {
        // Only an API server's view is sure to hold the roles, and the params of any kind.
        let lacksParams = binding.params != nil && paramKind.map(heldKinds.contains) == false
        guard server != nil || !(policy.asksAuthorizer || lacksParams) else {
          throw Self.need(of: policy)
        }
        let found: [StoredObject?]
        do {
          found = try params(of: paramKind, binding.params)
        } catch {
          judgement.misconfigured(policy, binding, error.text)
          continue
        }
        let inputs = try inputs(in: version, known: &byVersion)
        for params in found {
          judgement.judge(
            inputs.with(params: try shown(params, as: paramKind)), by: policy, binding)
        }
      }
    }
    notes.add(judgement.notes)
    if let denial = judgement.denial(of: request) { throw .denied(denial) }
  }

  private func inputs(
    in version: Kind, known: inout [String: ExpressionInputs]
  ) throws(Rejection) -> ExpressionInputs {
    if let inputs = known[version.apiVersion] { return inputs }
    let made = inputs(try versioned(version))
    known[version.apiVersion] = made
    return made
  }

  /// Returns params as a client reads them in the version that the policy names.
  private func shown(_ params: StoredObject?, as kind: Kind?) throws(Rejection) -> JSONObject? {
    guard let json = params?.versionedJSON, let kind else { return nil }
    return try converted(kind.custom?.read(json) ?? json, to: kind)
  }

  private static func need(of policy: Policy) -> Rejection {
    .needsAPIServer(for: "ValidatingAdmissionPolicy '\(policy.name)'")
  }

  /// The policy is evaluated once for each. If it has no params, that is once with nil.
  private func params(
    of kind: Kind?, _ reference: PolicyBinding.ParamReference?
  ) throws(MissingParams) -> [StoredObject?] {
    guard let kind, let reference else { return [nil] }
    var namespace = reference.namespace
    guard kind.isNamespaced || namespace.isEmpty else {
      throw MissingParams(
        text: "paramRef.namespace must not be provided for a cluster-scoped `paramKind`")
    }
    if kind.isNamespaced, namespace.isEmpty { namespace = request.namespace }
    guard kind.isNamespaced != namespace.isEmpty else {
      throw MissingParams(
        text: "cannot use namespaced paramRef in policy binding that matches cluster-scoped "
          + "resources")
    }
    let found: [StoredObject] =
      if reference.name.isEmpty {
        view.objects(kind, in: namespace.isEmpty ? nil : namespace).filter {
          reference.selector.matches($0.meta.labels)
        }
      } else {
        view[ObjectKey(kind, namespace: namespace, name: reference.name)].map { [$0] } ?? []
      }
    guard !found.isEmpty || reference.allowsAbsence else {
      throw MissingParams(
        text: "no params found for policy binding with `Deny` parameterNotFoundAction")
    }
    return found
  }
}
