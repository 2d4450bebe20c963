import Base
import CEL
import JSON

/// Collects the decisions of all policies for one request. Evaluation continues after a denial,
/// because each policy may add warnings and audit annotations.
public struct PolicyDecisions {
  private var firstDenial: (text: String, reason: String)?
  private var warnings: [String] = []
  /// The first failure of each binding with the action `Audit`.
  private var auditedFailures: [JSONValue] = []
  private var auditedBindings: Set<String> = []
  private var annotations: [String: [String]] = [:]

  private struct Failure {
    /// The index of the validation in the policy.
    var index = 0
    let message: String
    var reason = "Invalid"
  }

  /// The same limits as in Kubernetes.
  private enum Limits {
    static let messageBytesMax = 5 << 10
    static let annotationBytesMax = 10 << 10
  }

  public init() {}

  /// Evaluates a policy for one binding and one of its params.
  public mutating func evaluate(
    _ inputs: ExpressionInputs, by policy: AdmissionPolicy, _ binding: PolicyBinding
  ) {
    var evaluator = ExpressionEvaluator(
      inputs, variables: policy.variables, budget: ExpressionEvaluator.Budget.binding)
    do {
      guard try policy.conditions.areMet(by: inputs) else { return }
      for failure in try Self.failures(of: policy, &evaluator) {
        applyActions(on: failure, policy, binding)
      }
    } catch {
      if !policy.failsOpen { applyActions(on: Failure(message: error.text), policy, binding) }
      return
    }
    for annotation in policy.auditAnnotations {
      addAuditAnnotation(annotation, &evaluator, policy, binding)
    }
  }

  /// Records that a policy, or its binding if one is given, cannot be evaluated at all.
  public mutating func recordMisconfiguration(
    _ policy: AdmissionPolicy, _ binding: PolicyBinding?, _ reason: String
  ) {
    guard !policy.failsOpen else { return }
    let message = "failed to configure \(binding == nil ? "policy" : "binding"): \(reason)"
    deny(Failure(message: message), policy, binding)
  }

  public mutating func recordMutationFailure(
    _ policy: AdmissionPolicy, _ binding: PolicyBinding, _ failure: ExpressionFailure
  ) {
    if !policy.failsOpen { deny(Failure(message: failure.text), policy, binding) }
  }

  public func denial(of request: AdmissionRequest) -> AdmissionDenial? {
    firstDenial.map {
      AdmissionDenial(forbidding: request, $0.text, reason: $0.reason, includesCause: true)
    }
  }

  public var warningsAndAnnotations: AdmissionWarningsAndAnnotations {
    var notes = AdmissionWarningsAndAnnotations()
    notes.warnings = warnings
    notes.auditAnnotations = annotations.mapValues { $0.joined(separator: ", ") }
    if !auditedFailures.isEmpty {
      notes.auditAnnotations["validation.policy.admission.k8s.io/validation_failure"] =
        JSONValue.array(auditedFailures).text()
    }
    return notes
  }

  // MARK: - Evaluating

  /// Throws only if the cost budget is exhausted.
  private static func failures(
    of policy: AdmissionPolicy, _ evaluator: inout ExpressionEvaluator
  ) throws(ExpressionFailure) -> [Failure] {
    var failures: [Failure] = []
    for (index, validation) in policy.validations.enumerated() {
      do {
        if case .bool(true) = try evaluator.value(of: validation.expression) { continue }
        failures.append(
          Failure(
            index: index, message: message(of: validation, &evaluator), reason: validation.reason))
      } catch {
        if error == .outOfBudget { throw error }
        if !policy.failsOpen { failures.append(Failure(index: index, message: error.text)) }
      }
    }
    return failures
  }

  private static func message(
    of validation: AdmissionPolicy.Validation, _ evaluator: inout ExpressionEvaluator
  ) -> String {
    let staticMessage = trimmed(validation.message)
    let fallback =
      staticMessage.isEmpty
      ? "failed expression: \(trimmed(validation.expression.text))" : staticMessage
    guard let expression = validation.messageExpression,
      case .string(let bytes)? = try? evaluator.value(of: expression)
    else { return fallback }
    let text = trimmed(bytes.text)
    let isUsable =
      !text.isEmpty && text.utf8.count <= Limits.messageBytesMax && !text.utf8.contains(0x0A)
    return isUsable ? text : fallback
  }

  private mutating func addAuditAnnotation(
    _ annotation: NamedExpression, _ evaluator: inout ExpressionEvaluator,
    _ policy: AdmissionPolicy, _ binding: PolicyBinding
  ) {
    do {
      guard case .string(let bytes) = try evaluator.value(of: annotation.expression) else { return }
      let text = Self.trimmed(bytes.prefix(Limits.annotationBytesMax).text)
      let key = "\(policy.name)/\(annotation.name)"
      guard !text.isEmpty, annotations[key]?.contains(text) != true else { return }
      annotations[key, default: []].append(text)
    } catch {
      if !policy.failsOpen { deny(Failure(message: error.text), policy, binding) }
    }
  }

  private static func trimmed(_ text: String) -> String {
    var rest = text.drop(while: \.isWhitespace)
    while rest.last?.isWhitespace == true { rest.removeLast() }
    return String(rest)
  }

  // MARK: - Actions

  private mutating func applyActions(
    on failure: Failure, _ policy: AdmissionPolicy, _ binding: PolicyBinding
  ) {
    if binding.actions.contains("Deny") { deny(failure, policy, binding) }
    if binding.actions.contains("Warn") {
      warnings.append("Validation failed for \(Self.describe(policy, binding)): \(failure.message)")
    }
    guard binding.actions.contains("Audit"), auditedBindings.insert(binding.name).inserted else {
      return
    }
    auditedFailures.append([
      "message": .string(failure.message), "policy": .string(policy.name),
      "binding": .string(binding.name),
      "expressionIndex": .number(JSONNumber(Int64(failure.index))),
      "validationActions": .array(binding.actions.map(JSONValue.string)),
    ])
  }

  private mutating func deny(
    _ failure: Failure, _ policy: AdmissionPolicy, _ binding: PolicyBinding?
  ) {
    guard firstDenial == nil else { return }
    let text = "\(Self.describe(policy, binding)) denied request: \(failure.message)"
    firstDenial = (text, failure.reason)
  }

  private static func describe(_ policy: AdmissionPolicy, _ binding: PolicyBinding?) -> String {
    "\(policy.kindName) '\(policy.name)'" + (binding.map { " with binding '\($0.name)'" } ?? "")
  }
}
