import Base
import CEL
import JSON

/// Gathers what all policies say of one request. Every policy is heard, also after one has denied
/// it, because each may have warnings and audit annotations.
public struct PolicyDecisions {
  private var firstDenial: (text: String, reason: String)?
  private var warnings: [String] = []
  /// A binding with the action `Audit` has its first failure here.
  private var audited: [JSONValue] = []
  private var auditedBindings: Set<String> = []
  private var annotations: [String: [String]] = [:]

  private struct Failure {
    /// This is the place of the validation in the policy.
    var index = 0
    let message: String
    var reason = "Invalid"
  }

  /// Kubernetes has these limits.
  private enum Bounds {
    static let messageBytesMax = 5 << 10
    static let annotationBytesMax = 10 << 10
  }

  public init() {}

  /// Evaluates a policy for one binding and one of its params.
  public mutating func judge(
    _ inputs: ExpressionInputs, by policy: Policy, _ binding: PolicyBinding
  ) {
    var run = ExpressionRun(
      inputs, variables: policy.variables, budget: ExpressionRun.Budget.binding)
    do {
      guard try policy.conditions.areMet(by: inputs) else { return }
      for failure in try Self.failures(of: policy, &run) { act(on: failure, policy, binding) }
    } catch {
      if !policy.failsOpen { act(on: Failure(message: error.text), policy, binding) }
      return
    }
    for annotation in policy.auditAnnotations { annotate(annotation, &run, policy, binding) }
  }

  /// Takes note that a policy, or its binding if one is given, cannot be evaluated at all.
  public mutating func misconfigured(_ policy: Policy, _ binding: PolicyBinding?, _ reason: String)
  {
    guard !policy.failsOpen else { return }
    let message = "failed to configure \(binding == nil ? "policy" : "binding"): \(reason)"
    deny(Failure(message: message), policy, binding)
  }

  /// Records that a mutation has failed.
  public mutating func failed(
    _ policy: Policy, _ binding: PolicyBinding, _ failure: ExpressionFailure
  ) {
    if !policy.failsOpen { deny(Failure(message: failure.text), policy, binding) }
  }

  public func denial(of request: AdmissionRequest) -> Denial? {
    firstDenial.map { Denial(forbidding: request, $0.text, reason: $0.reason, namesCause: true) }
  }

  public var notes: AdmissionNotes {
    var notes = AdmissionNotes()
    notes.warnings = warnings
    notes.auditAnnotations = annotations.mapValues { $0.joined(separator: ", ") }
    if !audited.isEmpty {
      notes.auditAnnotations["validation.policy.admission.k8s.io/validation_failure"] =
        JSONValue.array(audited).text()
    }
    return notes
  }

  // MARK: - Evaluating

  /// Throws only if the budget is spent.
  private static func failures(
    of policy: Policy, _ run: inout ExpressionRun
  ) throws(ExpressionFailure) -> [Failure] {
    var failures: [Failure] = []
    for (index, validation) in policy.validations.enumerated() {
      do {
        if case .bool(true) = try run.value(of: validation.expression) { continue }
        failures.append(
          Failure(index: index, message: message(of: validation, &run), reason: validation.reason))
      } catch {
        if error == .outOfBudget { throw error }
        if !policy.failsOpen { failures.append(Failure(index: index, message: error.text)) }
      }
    }
    return failures
  }

  private static func message(of validation: Policy.Validation, _ run: inout ExpressionRun)
    -> String
  {
    let fixed = trimmed(validation.message)
    let fallback =
      fixed.isEmpty ? "failed expression: \(trimmed(validation.expression.text))" : fixed
    guard let expression = validation.messageExpression else { return fallback }
    do {
      guard case .string(let bytes) = try run.value(of: expression) else { return fallback }
      let text = trimmed(bytes.text)
      let isUsable =
        !text.isEmpty && text.utf8.count <= Bounds.messageBytesMax && !text.utf8.contains(0x0A)
      return isUsable ? text : fallback
    } catch {
      return fallback
    }
  }

  private mutating func annotate(
    _ annotation: NamedExpression, _ run: inout ExpressionRun, _ policy: Policy,
    _ binding: PolicyBinding
  ) {
    do {
      guard case .string(let bytes) = try run.value(of: annotation.expression) else { return }
      let text = Self.trimmed(bytes.prefix(Bounds.annotationBytesMax).text)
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

  private mutating func act(on failure: Failure, _ policy: Policy, _ binding: PolicyBinding) {
    if binding.actions.contains("Deny") { deny(failure, policy, binding) }
    if binding.actions.contains("Warn") {
      warnings.append("Validation failed for \(Self.names(policy, binding)): \(failure.message)")
    }
    guard binding.actions.contains("Audit"), auditedBindings.insert(binding.name).inserted else {
      return
    }
    audited.append([
      "message": .string(failure.message), "policy": .string(policy.name),
      "binding": .string(binding.name),
      "expressionIndex": .number(JSONNumber(Int64(failure.index))),
      "validationActions": .array(binding.actions.map(JSONValue.string)),
    ])
  }

  private mutating func deny(_ failure: Failure, _ policy: Policy, _ binding: PolicyBinding?) {
    guard firstDenial == nil else { return }
    firstDenial = (
      "\(Self.names(policy, binding)) denied request: \(failure.message)", failure.reason
    )
  }

  private static func names(_ policy: Policy, _ binding: PolicyBinding?) -> String {
    "\(policy.kindName) '\(policy.name)'"
      + (binding.map { " with binding '\($0.name)'" } ?? "")
  }
}
