import JSON
import Objects
import ReconcilerKit
import Schemas

extension AdmissionChain {
  private struct MissingParamsError: Error {
    let text: String
  }

  /// The groups that policies do not apply to. Denying access reviews would lock out every client
  /// that depends on them.
  private static let exemptGroups = ["authentication.k8s.io", "authorization.k8s.io"]

  /// One evaluation of a policy, for one binding and one of its params.
  struct PolicyInvocation {
    let policy: AdmissionPolicy
    let binding: PolicyBinding
    let params: JSONObject?
    /// The version in which the policy sees the request.
    let version: Kind
  }

  func evaluatePolicies(notes: inout AdmissionWarningsAndAnnotations) throws(WriteRejection) {
    var decisions = PolicyDecisions()
    var byVersion: [String: ExpressionInputs] = [:]
    for (policy, bindings) in view.admission.validatingPolicies.bound {
      for call in try invocations(of: policy, bindings, &decisions) {
        let inputs =
          if let known = byVersion[call.version.apiVersion] { known } else {
            expressionInputs(try requestInVersion(call.version))
          }
        byVersion[call.version.apiVersion] = inputs
        decisions.evaluate(inputs.with(params: call.params), by: policy, call.binding)
      }
    }
    notes.add(decisions.warningsAndAnnotations)
    if let denial = decisions.denial(of: request) { throw .denied(denial) }
  }

  /// Returns whether the policy has changed the object.
  mutating func mutate(
    by policy: AdmissionPolicy, _ bindings: [PolicyBinding], _ applyDefaults: Edit
  )
    throws(WriteRejection) -> Bool
  {
    guard let before = request.object, request.operation != .connect else { return false }
    var decisions = PolicyDecisions()
    for call in try invocations(of: policy, bindings, &decisions) {
      if let failure = try mutate(by: call, applyDefaults) {
        decisions.recordMutationFailure(policy, call.binding, failure)
      }
    }
    if let denial = decisions.denial(of: request) { throw .denied(denial) }
    return request.object != before
  }

  /// Applies each mutation to the result of the previous one. Returns the first failure.
  private mutating func mutate(by call: PolicyInvocation, _ applyDefaults: Edit)
    throws(WriteRejection)
    -> ExpressionFailure?
  {
    var failure: ExpressionFailure?
    for (index, mutation) in call.policy.mutations.enumerated() {
      let versionedRequest = try requestInVersion(call.version)
      guard let object = versionedRequest.request.object else { break }
      let inputs = expressionInputs(versionedRequest).with(params: call.params)
      let mutated: JSONObject
      do throws(ExpressionFailure) {
        if index == 0, try !call.policy.conditions.areMet(by: inputs) { break }

      } catch {
        return error
      }
      do {
        mutated = try mutation.apply(
          to: object, of: request.documentKind ?? call.version, inputs, in: call.policy)
      } catch {
        failure = failure ?? error
        continue
      }
      guard mutated != object else { continue }
      var result = try convertedToRequestVersion(mutated)
      try applyDefaults(&result)
      request.object = result
    }
    return failure
  }

  /// Returns the evaluations that the request needs, and records configuration errors.
  private func invocations(
    of policy: AdmissionPolicy, _ bindings: [PolicyBinding], _ decisions: inout PolicyDecisions
  ) throws(WriteRejection) -> [PolicyInvocation] {
    guard !Self.exemptGroups.contains(request.resource.group),
      let version = try matchingVersion(for: policy.filter)
    else { return [] }
    let paramKind = policy.paramKind.flatMap {
      view.storedKind(apiVersion: $0.apiVersion, name: $0.name)
    }
    if let named = policy.paramKind, paramKind == nil {
      guard server != nil else { throw Self.needsAPIServerError(of: policy) }
      decisions.recordMisconfiguration(
        policy, nil,
        "failed to find resource referenced by paramKind: '\(named.apiVersion), Kind=\(named.name)'"
      )
      return []
    }
    var calls: [PolicyInvocation] = []
    for binding in bindings where try self.matchingVersion(for: binding.filter) != nil {
      // Only an API server's cache is guaranteed to contain the roles, and params of any kind.
      let lacksParams = binding.params != nil && paramKind.map(cachedKinds.contains) == false
      guard server != nil || !(policy.usesAuthorizer || lacksParams) else {
        throw Self.needsAPIServerError(of: policy)
      }
      let found: [StoredObject?]
      do { found = try resolveParams(of: paramKind, binding.params) } catch {
        decisions.recordMisconfiguration(policy, binding, error.text)
        continue
      }
      for params in found {
        calls.append(
          PolicyInvocation(
            policy: policy, binding: binding, params: try paramsAsServed(params, as: paramKind),
            version: version))
      }
    }
    return calls
  }

  /// Returns a policy's params object as a client would read it, in the version of `paramKind`.
  private func paramsAsServed(_ params: StoredObject?, as kind: Kind?) throws(WriteRejection)
    -> JSONObject?
  {
    guard let json = params?.versionedJSON, let kind else { return nil }
    return try converted(kind.custom?.normalizedFromStorage(json) ?? json, to: kind)
  }

  private static func needsAPIServerError(of policy: AdmissionPolicy) -> WriteRejection {
    .needsAPIServer(for: "\(policy.kindName) '\(policy.name)'")
  }

  /// Returns the params objects. The policy is evaluated once for each, or once with nil if it has
  /// no params.
  private func resolveParams(
    of kind: Kind?, _ reference: PolicyBinding.ParamReference?
  ) throws(MissingParamsError) -> [StoredObject?] {
    guard let kind, let reference else { return [nil] }
    var namespace = reference.namespace
    guard kind.isNamespaced || namespace.isEmpty else {
      throw MissingParamsError(
        text: "paramRef.namespace must not be provided for a cluster-scoped `paramKind`")
    }
    if kind.isNamespaced, namespace.isEmpty { namespace = request.namespace }
    guard kind.isNamespaced != namespace.isEmpty else {
      throw MissingParamsError(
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
    guard !found.isEmpty || reference.allowsNotFound else {
      throw MissingParamsError(
        text: "no params found for policy binding with `Deny` parameterNotFoundAction")
    }
    return found
  }
}
