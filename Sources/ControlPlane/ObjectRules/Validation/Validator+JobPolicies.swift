import Base
import JSON
import Objects

/// Validates the completion and failure policies of a batch/v1 JobSpec (pkg/apis/batch/validation).
extension Validator {
  private static let indexedParallelismMax: Int64 = 100_000
  /// Above this many completions, a per-index backoff limit restricts `parallelism` and
  /// `maxFailedIndexes`.
  private static let completionsSoftMax: Int64 = 100_000
  private static let manyCompletionsMax: Int64 = 10_000
  private static let rulesMax = 20
  private static let exitCodesMax = 255

  mutating func managedBy(of spec: JSONObject) {
    guard let name = spec["managedBy"]?.string else { return }
    invalid("managedBy", name, NameSyntax.validateDomainPath(name))
    if name.utf8.count > 63 { report(.tooLong, "managedBy", "may not be more than 63 bytes") }
  }

  mutating func completionMode(of spec: JSONObject) {
    oneOf(["NonIndexed", "Indexed"], "completionMode", of: spec)
    guard spec["completionMode"]?.string == "Indexed" else {
      for field in ["backoffLimitPerIndex", "maxFailedIndexes"] {
        if let number = spec[field]?.int64 {
          invalid(field, number, "requires indexed completion mode")
        }
      }
      return
    }
    let completions = spec["completions"]?.int64
    if completions == nil { required("completions", "when completion mode is Indexed") }
    let parallelism = spec["parallelism"]?.int64
    if let parallelism, parallelism > Self.indexedParallelismMax {
      invalid(
        "parallelism", parallelism,
        "must be less than or equal to \(Self.indexedParallelismMax) when completion mode is "
          + "Indexed")
    }
    let failed = spec["maxFailedIndexes"]?.int64
    if let failed, let completions, failed > completions {
      invalid("maxFailedIndexes", failed, "must be less than or equal to completions")
    }
    guard let completions, completions > Self.completionsSoftMax,
      spec["backoffLimitPerIndex"]?.int64 != nil
    else { return }
    if failed == nil {
      required(
        "maxFailedIndexes", "must be specified when completions is above \(Self.completionsSoftMax)"
      )
    }
    for (field, number) in [("parallelism", parallelism), ("maxFailedIndexes", failed)] {
      guard let number, number > Self.manyCompletionsMax else { continue }
      invalid(
        field, number,
        "must be less than or equal to \(Self.manyCompletionsMax) when completions are above "
          + "\(Self.completionsSoftMax) and used with backoff limit per index")
    }
  }

  mutating func jobPolicies(of spec: JSONObject) {
    ifObject("podFailurePolicy", of: spec) { $0.failurePolicy($1, spec) }
    if let policy = spec["successPolicy"]?.object {
      if spec["completionMode"]?.string == "Indexed" {
        within("successPolicy") { $0.successPolicy(policy, spec) }
      } else {
        report(
          .invalid, "successPolicy",
          value: GoText.structure("batch.SuccessPolicy", .object(policy)),
          "requires indexed completion mode")
      }
    }
    let hasFailurePolicy = spec["podFailurePolicy"]?.object != nil
    oneOf(
      hasFailurePolicy ? ["Failed"] : ["Failed", "TerminatingOrFailed"], "podReplacementPolicy",
      of: spec)
  }

  // MARK: - Failure

  private mutating func failurePolicy(_ policy: JSONObject, _ spec: JSONObject) {
    atMost(Self.rulesMax, "rules", of: policy)
    let template = spec["template"]?["spec"]
    let containers =
      (template?["containers"]?.array ?? []) + (template?["initContainers"]?.array ?? [])
    let names = Set(containers.compactMap { $0["name"]?.string })
    each("rules", of: policy) { validator, rule, _ in
      validator.failureRule(rule, spec, containers: names)
    }
  }

  private mutating func failureRule(
    _ rule: JSONObject, _ spec: JSONObject, containers: Set<String>
  ) {
    requiredEnum(["Count", "FailIndex", "FailJob", "Ignore"], "action", of: rule)
    if rule["action"]?.string == "FailIndex", spec["backoffLimitPerIndex"]?.int64 == nil {
      invalid("action", "FailIndex", "requires the backoffLimitPerIndex to be set")
    }
    let codes = rule["onExitCodes"]?.object
    let conditions = rule["onPodConditions"]?.array ?? []
    if let codes { within("onExitCodes") { $0.exitCodes(codes, containers: containers) } }
    atMost(Self.rulesMax, "onPodConditions", of: rule)
    each("onPodConditions", of: rule) { validator, pattern, _ in
      let type = pattern["type"]?.string ?? ""
      validator.invalid("type", type, NameSyntax.validateQualifiedName(type))
      validator.requiredEnum(["False", "True", "Unknown"], "status", of: pattern)
    }
    if codes != nil, !conditions.isEmpty {
      report(
        .invalid, nil, value: nil,
        "specifying both OnExitCodes and OnPodConditions is not supported")
    }
    if codes == nil, conditions.isEmpty {
      report(
        .invalid, nil, value: nil, "specifying one of OnExitCodes and OnPodConditions is required")
    }
  }

  private mutating func exitCodes(_ codes: JSONObject, containers: Set<String>) {
    requiredEnum(["In", "NotIn"], "operator", of: codes)
    if let name = codes["containerName"]?.string, !containers.contains(name) {
      invalid(
        "containerName", name,
        "must be one of the container or initContainer names in the pod template")
    }
    let values = (codes["values"]?.array ?? []).compactMap(\.int64)
    let list = "[]int32{\(values.map(String.init).joined(separator: ", "))}"
    if values.isEmpty {
      report(.invalid, "values", value: list, "at least one value is required")
    }
    atMost(Self.exitCodesMax, "values", of: codes)
    var seen: Set<Int64> = []
    for (position, value) in values.enumerated() {
      if value == 0, codes["operator"]?.string == "In" {
        invalid("values[\(position)]", value, "must not be 0 for the In operator")
      }
      if !seen.insert(value).inserted {
        report(.duplicate, "values[\(position)]", value: String(value))
      }
    }
    if values != values.sorted() { report(.invalid, "values", value: list, "must be ordered") }
  }

  /// Requires a string field with one of these values.
  private mutating func requiredEnum(_ values: [String], _ field: String, of parent: JSONObject) {
    guard (parent[field]?.string ?? "").isEmpty else { return oneOf(values, field, of: parent) }
    required(
      field, "valid values: [\(values.map(GoText.quoted).joined(separator: " "))]")
  }

  // MARK: - Success

  private mutating func successPolicy(_ policy: JSONObject, _ spec: JSONObject) {
    let rules = policy["rules"]?.array ?? []
    if rules.isEmpty {
      required(
        "rules", "at least one rules must be specified when the successPolicy is specified")
    }
    atMost(Self.rulesMax, "rules", of: policy)
    // A missing `completions` has already been reported.
    guard let completions = spec["completions"]?.int64 else { return }
    each("rules", of: policy) { validator, rule, _ in validator.successRule(rule, completions) }
  }

  private mutating func successRule(_ rule: JSONObject, _ completions: Int64) {
    let indexes = rule["succeededIndexes"]?.string
    let count = rule["succeededCount"]?.int64
    if indexes == nil, count == nil {
      required(nil, "at least one of succeededCount or succeededIndexes must be specified")
    }
    var total: Int64?
    if let indexes {
      do throws(JobIndexes.ParseError) {
        total = try JobIndexes(indexes, completions: completions).count
      } catch {
        invalid("succeededIndexes", indexes, "error parsing succeededIndexes: \(error.text)")
      }
    }
    guard let count else { return }
    nonnegative("succeededCount", of: rule)
    if count > completions {
      invalid(
        "succeededCount", count,
        "must be less than or equal to \(completions) (the number of specified completions)")
    }
    if let total, count > total {
      invalid(
        "succeededCount", count,
        "must be less than or equal to \(total) (the number of indexes in the specified "
          + "succeededIndexes field)")
    }
  }

  // MARK: - Updates

  /// A Job's policies are immutable.
  mutating func jobPoliciesUpdate(_ spec: JSONObject, replacing old: JSONObject) {
    let types = [
      ("podFailurePolicy", "batch.PodFailurePolicy"), ("backoffLimitPerIndex", ""),
      ("managedBy", ""), ("successPolicy", "batch.SuccessPolicy"),
    ]
    for (field, type) in types where spec[field] != old[field] {
      let value: String
      switch spec[field] {
      case nil, .null: value = "null"
      case .string(let text): value = GoText.quoted(text)
      case .object(let object): value = GoText.structure(type, .object(object))
      case .bool, .number, .array: value = spec[field]?.text() ?? "null"
      }
      report(.invalid, field, value: value, "field is immutable")
    }
  }
}
