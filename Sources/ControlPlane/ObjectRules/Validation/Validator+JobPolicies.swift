import Base
import JSON
import Objects

/// Validates the completion and failure policies of a batch/v1 JobSpec (pkg/apis/batch/validation).
extension Validator {
  private static let indexedParallelismMax: Int64 = 100_000
  /// Above this many completions, a Job with `backoffLimitPerIndex` has lower limits for
  /// `parallelism` and `maxFailedIndexes`.
  private static let completionsSoftMax: Int64 = 100_000
  private static let manyCompletionsMax: Int64 = 10_000
  private static let rulesMax = 20
  private static let exitCodesMax = 255

  mutating func validateManagedBy(of spec: BatchV1.JobSpec) {
    guard let name = spec.managedBy else { return }
    reportInvalid("managedBy", name, NameSyntax.validateDomainPath(name))
    if name.utf8.count > 63 { report(.tooLong, "managedBy", "may not be more than 63 bytes") }
  }

  mutating func validateCompletionMode(of spec: BatchV1.JobSpec) {
    validateOneOf(["NonIndexed", "Indexed"], "completionMode", spec.completionMode)
    guard spec.completionMode == "Indexed" else {
      for field in ["backoffLimitPerIndex", "maxFailedIndexes"] {
        if let number = spec.json[field]?.int64 {
          reportInvalid(field, number, "requires indexed completion mode")
        }
      }
      return
    }
    let completions = spec.completions
    if completions == nil { reportRequired("completions", "when completion mode is Indexed") }
    let parallelism = spec.parallelism
    if let parallelism, parallelism > Self.indexedParallelismMax {
      reportInvalid(
        "parallelism", parallelism,
        "must be less than or equal to \(Self.indexedParallelismMax) when completion mode is "
          + "Indexed")
    }
    let failed = spec.maxFailedIndexes
    if let failed, let completions, failed > completions {
      reportInvalid("maxFailedIndexes", failed, "must be less than or equal to completions")
    }
    guard let completions, completions > Self.completionsSoftMax, spec.backoffLimitPerIndex != nil
    else { return }
    if failed == nil {
      reportRequired(
        "maxFailedIndexes", "must be specified when completions is above \(Self.completionsSoftMax)"
      )
    }
    for (field, number) in [("parallelism", parallelism), ("maxFailedIndexes", failed)] {
      guard let number, number > Self.manyCompletionsMax else { continue }
      reportInvalid(
        field, number,
        "must be less than or equal to \(Self.manyCompletionsMax) when completions are above "
          + "\(Self.completionsSoftMax) and used with backoff limit per index")
    }
  }

  mutating func validateJobPolicies(of spec: BatchV1.JobSpec) {
    withObjectIfPresent("podFailurePolicy", spec.podFailurePolicy) {
      $0.validateFailurePolicy($1, spec)
    }
    if let policy = spec.successPolicy {
      if spec.completionMode == "Indexed" {
        withFieldPath("successPolicy") { $0.validateSuccessPolicy(policy, spec) }
      } else {
        reportInvalid(
          "successPolicy", policy.value, as: "batch.SuccessPolicy",
          "requires indexed completion mode")
      }
    }
    let hasFailurePolicy = spec.podFailurePolicy != nil
    validateOneOf(
      hasFailurePolicy ? ["Failed"] : ["Failed", "TerminatingOrFailed"], "podReplacementPolicy",
      spec.podReplacementPolicy)
  }

  // MARK: - Failure

  private mutating func validateFailurePolicy(
    _ policy: BatchV1.PodFailurePolicy, _ spec: BatchV1.JobSpec
  ) {
    validateCount("rules", policy.rules.count, atMost: Self.rulesMax)
    let template = spec.template.spec
    // A container without a name cannot be referenced.
    let names = Set(
      (template.containers + template.initContainers).compactMap { $0.json["name"]?.string })
    forEach("rules", policy.rules) { validator, rule in
      validator.validateFailureRule(rule, spec, containers: names)
    }
  }

  private mutating func validateFailureRule(
    _ rule: BatchV1.PodFailurePolicyRule, _ spec: BatchV1.JobSpec, containers: Set<String>
  ) {
    requireEnum(["Count", "FailIndex", "FailJob", "Ignore"], "action", rule.action)
    if rule.action == "FailIndex", spec.backoffLimitPerIndex == nil {
      reportInvalid("action", "FailIndex", "requires the backoffLimitPerIndex to be set")
    }
    let codes = rule.onExitCodes
    let conditions = rule.onPodConditions
    withObjectIfPresent("onExitCodes", codes) { $0.validateExitCodes($1, containers: containers) }
    validateCount("onPodConditions", conditions.count, atMost: Self.rulesMax)
    forEach("onPodConditions", conditions) { validator, pattern in
      let type = pattern.type
      validator.reportInvalid("type", type, NameSyntax.validateQualifiedName(type))
      validator.requireEnum(["False", "True", "Unknown"], "status", pattern.status)
    }
    if codes != nil, !conditions.isEmpty {
      report(.invalid, nil, "specifying both OnExitCodes and OnPodConditions is not supported")
    }
    if codes == nil, conditions.isEmpty {
      report(.invalid, nil, "specifying one of OnExitCodes and OnPodConditions is required")
    }
  }

  private mutating func validateExitCodes(
    _ codes: BatchV1.PodFailurePolicyOnExitCodesRequirement, containers: Set<String>
  ) {
    requireEnum(["In", "NotIn"], "operator", codes.operator)
    if let name = codes.containerName, !containers.contains(name) {
      reportInvalid(
        "containerName", name,
        "must be one of the container or initContainer names in the pod template")
    }
    let values = codes.values
    let list = "[]int32{\(values.map(String.init).joined(separator: ", "))}"
    if values.isEmpty {
      report(.invalid, "values", value: list, "at least one value is required")
    }
    validateCount("values", values.count, atMost: Self.exitCodesMax)
    var seen: Set<Int64> = []
    for (position, value) in values.enumerated() {
      if value == 0, codes.operator == "In" {
        reportInvalid("values[\(position)]", value, "must not be 0 for the In operator")
      }
      if !seen.insert(value).inserted {
        report(.duplicate, "values[\(position)]", value: String(value))
      }
    }
    if values != values.sorted() { report(.invalid, "values", value: list, "must be ordered") }
  }

  /// Requires a string field with one of these values.
  private mutating func requireEnum(_ values: [String], _ field: String, _ text: String) {
    guard text.isEmpty else { return validateOneOf(values, field, text) }
    reportRequired(
      field, "valid values: [\(values.map(GoStringFormatting.quoted).joined(separator: " "))]")
  }

  // MARK: - Success

  private mutating func validateSuccessPolicy(
    _ policy: BatchV1.SuccessPolicy, _ spec: BatchV1.JobSpec
  ) {
    let rules = policy.rules
    if rules.isEmpty {
      reportRequired(
        "rules", "at least one rules must be specified when the successPolicy is specified")
    }
    validateCount("rules", policy.rules.count, atMost: Self.rulesMax)
    // A missing `completions` has already been reported.
    guard let completions = spec.completions else { return }
    forEach("rules", policy.rules) { $0.validateSuccessRule($1, completions) }
  }

  private mutating func validateSuccessRule(_ rule: BatchV1.SuccessPolicyRule, _ completions: Int64)
  {
    let indexes = rule.succeededIndexes
    let count = rule.succeededCount
    if indexes == nil, count == nil {
      reportRequired(nil, "at least one of succeededCount or succeededIndexes must be specified")
    }
    var total: Int64?
    if let indexes {
      do throws(JobIndexes.ParseError) {
        total = try JobIndexes(indexes, completions: completions).count
      } catch {
        reportInvalid("succeededIndexes", indexes, "error parsing succeededIndexes: \(error.text)")
      }
    }
    guard let count else { return }
    validateNonnegative("succeededCount", count)
    if count > completions {
      reportInvalid(
        "succeededCount", count,
        "must be less than or equal to \(completions) (the number of specified completions)")
    }
    if let total, count > total {
      reportInvalid(
        "succeededCount", count,
        "must be less than or equal to \(total) (the number of indexes in the specified "
          + "succeededIndexes field)")
    }
  }

  // MARK: - Updates

  mutating func validateJobPoliciesUpdate(_ spec: BatchV1.JobSpec, replacing old: BatchV1.JobSpec) {
    let types = [
      ("podFailurePolicy", "batch.PodFailurePolicy"), ("backoffLimitPerIndex", ""),
      ("managedBy", ""), ("successPolicy", "batch.SuccessPolicy"),
    ]
    for (field, type) in types where spec.json[field] != old.json[field] {
      let value: String
      switch spec.json[field] {
      case nil, .null: value = "null"
      case .string(let text): value = GoStringFormatting.quoted(text)
      case .object(let object): value = GoStringFormatting.formatStruct(type, .object(object))
      case .bool, .number, .array: value = spec.json[field]?.text() ?? "null"
      }
      report(.invalid, field, value: value, "field is immutable")
    }
  }
}
