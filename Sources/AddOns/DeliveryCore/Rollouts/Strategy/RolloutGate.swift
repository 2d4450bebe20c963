import Base
import JSON

/// A check that a new version has to pass. Argo Rollouts calls it a metric.
struct RolloutGate: Hashable {
  let name: String
  let check: Check
  let initialDelay: Duration
  let interval: Duration
  /// The number of successful measurements that the gate needs to pass.
  let count: Int
  /// The maximum number of failed measurements. One more fails the gate.
  let failureLimit: Int

  enum Check: Hashable {
    case query(String, SuccessCondition)
    /// Runs a Job with this spec once. The Job must complete.
    case job(JSONValue)
  }

  /// `others` lists the fields that the analysis may have in addition to `metrics`.
  static func parseAll(in analysis: JSONField, beside others: [String] = [])
    throws(JSONFieldError) -> [RolloutGate]
  {
    if analysis["templates"].isPresent {
      throw analysis["templates"].error(
        "AnalysisTemplates are not supported; replace `templates` with a `metrics` list")
    }
    try analysis.rejectUnknownMembers(["metrics"] + others)
    let gates = try analysis["metrics"].readEntries().map(RolloutGate.init)
    guard !gates.isEmpty else {
      throw analysis["metrics"].expectationError("at least one metric check")
    }
    return gates
  }

  private init(_ field: JSONField) throws(JSONFieldError) {
    let (provider, shared) = (field["provider"], ["name", "provider", "initialDelay"])
    if try provider.onlyKey(among: ["prometheus", "job"]) == "job" {
      try field.rejectUnknownMembers(shared)
      try provider["job"].rejectUnknownMembers(["spec"])
      let spec = provider["job"]["spec"]
      guard spec["template"].isPresent else {
        throw spec.error("the Job's pod `template` is required")
      }
      check = .job(spec.value)
    } else {
      try field.rejectUnknownMembers(
        shared + ["successCondition", "interval", "count", "failureLimit"])
      try provider["prometheus"].rejectUnknownMembers(["query"])
      let query = provider["prometheus"]["query"]
      guard try !PlaceholderValues().substitute(query.readString()).contains("{{") else {
        throw query.error(
          "the query has an unknown {{...}} placeholder; "
            + "use {{canary}}, {{stable}} or {{namespace}}")
      }
      check = try .query(query.readString(), SuccessCondition(field["successCondition"]))
    }
    name = try field["name"].readString()
    initialDelay = try field["initialDelay"].readDuration() ?? .zero
    interval = try field["interval"].readDuration() ?? .seconds(5)
    guard interval >= .seconds(1) else { throw field["interval"].expectationError("at least 1s") }
    count = try field["count"].ifPresent?.integer(in: 1...100_000) ?? 1
    failureLimit = try field["failureLimit"].ifPresent?.integer(in: 0...100_000) ?? 0
  }
}

/// The values of the `{{ }}` placeholders that the query or Job of an analysis check may use.
struct PlaceholderValues {
  /// The ReplicaSet names, which are also the prefixes of their pods' names.
  var canary = ""
  var stable = ""
  var namespace = ""

  func substitute(_ text: String) -> String {
    text.replacing(bytes: "{{canary}}", with: canary).replacing(bytes: "{{stable}}", with: stable)
      .replacing(bytes: "{{namespace}}", with: namespace)
  }

  func substitute(within json: JSONValue) -> JSONValue {
    if let text = json.string { return .string(substitute(text)) }
    if let elements = json.array { return .array(elements.map(substitute(within:))) }
    guard var object = json.object else { return json }
    for member in object.members { object[member.name] = substitute(within: member.value) }
    return .object(object)
  }
}
