import Base
import JSON

/// The steps by which a new version replaces the stable one. Both blue-green and canary strategies
/// are converted to steps.
///
/// The field names are those of Argo Rollouts.
struct RolloutStrategy: Hashable {
  /// The steps in order. The last one always sends all traffic to the new version.
  private(set) var steps: [Step] = []
  /// The analysis checks that run alongside the steps, from the step `backgroundStart` on.
  private(set) var background: [RolloutGate] = []
  private(set) var backgroundStart = 0
  /// The Service that routes only to the new version.
  private(set) var previewService: String?
  /// How long the previous version keeps its pods after the last step.
  private(set) var standby = Duration.seconds(30)
  /// The YAML or JSON that the strategy was read from.
  let text: String
  private var percentMin = 1

  enum Step: Hashable {
    /// The new version gets this percentage of new connections.
    case weight(Int)
    /// A pause without a duration lasts until the user promotes the rollout.
    case pause(Duration?)
    case analysis([RolloutGate])
    /// Waits until the background analysis checks have passed, however short the earlier steps are.
    case awaitBackgroundGates
  }

  /// The full strategies for the short forms that consist of only a name. Each pauses once for
  /// manual promotion.
  private static let shorthands: [JSONValue: JSONValue] = [
    "blueGreen": ["blueGreen": ["autoPromotionEnabled": false]],
    "canary": ["canary": ["steps": [["setWeight": 10], ["pause": [:]]]]],
  ]

  init(_ text: String) throws(JSONFieldError) {
    self.text = text
    let value: JSONValue
    do {
      let options = YAMLOptions(valuesMax: 10_000)
      value = try YAMLDocument.documents(in: Bytes(text), options: options).first?.value ?? .null
    } catch {
      throw JSONFieldError(path: "strategy", reason: error.description)
    }
    let root = JSONField(Self.shorthands[value] ?? value, path: "strategy")
    guard root.value.string == nil else { throw root.expectationError("blueGreen or canary") }
    let kind = try root.onlyKey(among: ["blueGreen", "canary"])
    if kind == "canary" { try readCanary(root[kind]) } else { try readBlueGreen(root[kind]) }
    if steps.last != .weight(100) { steps.append(.weight(100)) }
    standby = try root[kind]["scaleDownDelaySeconds"].readDuration() ?? standby
  }

  /// Returns the number of the new version's pods at a step, as a percentage of the desired
  /// replicas.
  func replicaPercent(at index: Int) -> Int {
    steps[...index].reduce(percentMin) { percent, step in
      if case .weight(let weight) = step { max(percent, weight) } else { percent }
    }
  }

  private mutating func readCanary(_ field: JSONField) throws(JSONFieldError) {
    // The ignored fields are unnecessary, because every Service that selects the pods gets traffic
    // weights, and the stable version keeps all its pods.
    try field.rejectUnknownMembers(
      ["steps", "analysis", "canaryService", "scaleDownDelaySeconds"],
      ignoring: ["stableService", "trafficRouting", "maxSurge", "maxUnavailable"])
    previewService = try field["canaryService"].ifPresent?.readString()
    steps = try field["steps"].readEntries().map(Self.parseStep)
    let analysis = field["analysis"]
    guard analysis.isPresent else { return }
    background = try RolloutGate.parseAll(in: analysis, beside: ["startingStep"])
    backgroundStart = try analysis["startingStep"].ifPresent?.integer(in: 0...steps.count) ?? 0
    steps.append(.awaitBackgroundGates)
  }

  private static func parseStep(_ field: JSONField) throws(JSONFieldError) -> Step {
    switch try field.onlyKey(among: ["setWeight", "pause", "analysis"]) {
    case "setWeight": return .weight(try field["setWeight"].integer(in: 0...100))
    case "pause":
      try field["pause"].rejectUnknownMembers(["duration"])
      return .pause(try field["pause"]["duration"].readDuration())
    default: return .analysis(try RolloutGate.parseAll(in: field["analysis"]))
    }
  }

  private mutating func readBlueGreen(_ field: JSONField) throws(JSONFieldError) {
    try field.rejectUnknownMembers(
      [
        "previewService", "autoPromotionEnabled", "autoPromotionSeconds", "prePromotionAnalysis",
        "postPromotionAnalysis", "scaleDownDelaySeconds",
      ], ignoring: ["activeService", "maxUnavailable"])
    percentMin = 100
    previewService = try field["previewService"].ifPresent?.readString()
    let (before, after) = (field["prePromotionAnalysis"], field["postPromotionAnalysis"])
    if before.isPresent { steps.append(.analysis(try RolloutGate.parseAll(in: before))) }
    if try field["autoPromotionEnabled"].ifPresent?.bool() == false {
      steps.append(.pause(nil))
    } else if let time = try field["autoPromotionSeconds"].readDuration() {
      steps.append(.pause(time))
    }
    if after.isPresent { steps += [.weight(100), .analysis(try RolloutGate.parseAll(in: after))] }
  }
}
