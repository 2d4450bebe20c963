import Base
import JSON

/// The steps by which a new version takes over. Blue-green and canary both come down to these.
///
/// The names of the fields that it is read from are those of Argo Rollouts.
struct Strategy: Hashable {
  /// The last step always sets the weight 100.
  private(set) var steps: [Step] = []
  /// These gates are measured alongside the steps, from `backgroundStart` on.
  private(set) var background: [Gate] = []
  private(set) var backgroundStart = 0
  /// This Service leads to the new version alone.
  private(set) var previewService: String?
  /// The former version keeps its pods for so long after the last step.
  private(set) var standby = Duration.seconds(30)
  /// The YAML or JSON that the strategy was read from.
  let text: String
  private var percentMin = 1

  enum Step: Hashable {
    /// The new version gets this percentage of new connections.
    case weight(Int)
    /// A pause without a duration lasts until somebody promotes.
    case pause(Duration?)
    case analysis([Gate])
    /// The background's gates must have passed, however short the steps before were.
    case verdict
  }

  /// A bare word stands for a strategy that waits for a person once.
  private static let shorthands: [JSONValue: JSONValue] = [
    "blueGreen": ["blueGreen": ["autoPromotionEnabled": false]],
    "canary": ["canary": ["steps": [["setWeight": 10], ["pause": [:]]]]],
  ]

  init(_ text: String) throws(StrategyError) {
    self.text = text
    let value: JSONValue
    do {
      let options = YAMLOptions(valuesMax: 10_000)
      value = try YAMLDocument.documents(in: Bytes(text), options: options).first?.value ?? .null
    } catch {
      throw StrategyError(path: "strategy", advice: error.description)
    }
    let root = StrategyField(value: Self.shorthands[value] ?? value, path: "strategy")
    guard root.value.string == nil else { throw root.mistake("expected blueGreen or canary") }
    let kind = try root.choice(among: ["blueGreen", "canary"])
    if kind == "canary" { try readCanary(root[kind]) } else { try readBlueGreen(root[kind]) }
    if steps.last != .weight(100) { steps.append(.weight(100)) }
    standby = try root[kind]["scaleDownDelaySeconds"].duration() ?? standby
  }

  /// Returns the new version's pods at a step, in percent of the replicas.
  func percent(at index: Int) -> Int {
    steps[...index].reduce(percentMin) { percent, step in
      if case .weight(let weight) = step { max(percent, weight) } else { percent }
    }
  }

  private mutating func readCanary(_ field: StrategyField) throws(StrategyError) {
    // Every Service of the pods is weighted, and the stable version keeps all its pods.
    try field.allow(
      ["steps", "analysis", "canaryService", "scaleDownDelaySeconds"],
      ignoring: ["stableService", "trafficRouting", "maxSurge", "maxUnavailable"])
    if field["canaryService"].isGiven { previewService = try field["canaryService"].text() }
    steps = try field["steps"].elements().map(Self.step)
    let analysis = field["analysis"]
    guard analysis.isGiven else { return }
    background = try Gate.all(in: analysis, beside: ["startingStep"])
    backgroundStart = try analysis["startingStep"].number(in: 0...steps.count, or: 0)
    steps.append(.verdict)
  }

  private static func step(_ field: StrategyField) throws(StrategyError) -> Step {
    switch try field.choice(among: ["setWeight", "pause", "analysis"]) {
    case "setWeight": return .weight(try field["setWeight"].number(in: 0...100))
    case "pause":
      try field["pause"].allow(["duration"])
      return .pause(try field["pause"]["duration"].duration())
    default: return .analysis(try Gate.all(in: field["analysis"]))
    }
  }

  private mutating func readBlueGreen(_ field: StrategyField) throws(StrategyError) {
    try field.allow(
      [
        "previewService", "autoPromotionEnabled", "autoPromotionSeconds", "prePromotionAnalysis",
        "postPromotionAnalysis", "scaleDownDelaySeconds",
      ], ignoring: ["activeService", "maxUnavailable"])
    percentMin = 100
    if field["previewService"].isGiven { previewService = try field["previewService"].text() }
    let (before, after) = (field["prePromotionAnalysis"], field["postPromotionAnalysis"])
    if before.isGiven { steps.append(.analysis(try Gate.all(in: before))) }
    if try !field["autoPromotionEnabled"].truth(or: true) {
      steps.append(.pause(nil))
    } else if let time = try field["autoPromotionSeconds"].duration() {
      steps.append(.pause(time))
    }
    if after.isGiven { steps += [.weight(100), .analysis(try Gate.all(in: after))] }
  }
}
