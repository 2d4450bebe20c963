import JSON

/// Parses a KubeSchedulerProfile.
extension SchedulerProfile {
  /// The plugins of Kubernetes' default profile that do not score.
  private static let otherPlugins = [
    "SchedulingGates", "PrioritySort", "NodeUnschedulable", "NodeName", "NodePorts",
    "VolumeRestrictions", "NodeVolumeLimits", "VolumeBinding", "VolumeZone", "DynamicResources",
    "DefaultPreemption", "DefaultBinder", "Coscheduling",
  ]
  private static let plugins = ScorePlugin.allCases.map(\.rawValue) + otherPlugins
  /// `multiPoint` is read first, so that the other extension points override it.
  private static let extensionPoints = [
    "multiPoint", "preEnqueue", "queueSort", "preFilter", "filter", "postFilter", "preScore",
    "score", "reserve", "permit", "preBind", "bind", "postBind",
  ]

  /// `percentage` is the default if the profile does not set its own.
  init(_ field: JSONField, percentage: Int64) throws(JSONFieldError) {
    try field.allow(["schedulerName", "percentageOfNodesToScore", "plugins", "pluginConfig"])
    var arguments: [String: JSONField] = [:]
    for entry in try field["pluginConfig"].list() {
      try entry.allow(["name", "args"])
      arguments[try entry["name"].choice(of: Self.plugins)] = entry["args"]
    }
    let resources = try Self.resourceScores(arguments["NodeResourcesFit"])
    self = resources.packs ? .packing(by: resources) : SchedulerProfile(resources: resources)
    percentageOfNodesToScore = Int(
      try field["percentageOfNodesToScore"].ifPresent?.integer(in: 0...100) ?? percentage)
    for plugin in Self.plugins {
      if let given = arguments[plugin] { try configure(plugin, given) }
    }
    try field["plugins"].allow(Self.extensionPoints)
    for point in Self.extensionPoints { try applyPluginSet(field["plugins"][point], at: point) }
  }

  private mutating func applyPluginSet(_ set: JSONField, at point: String) throws(JSONFieldError) {
    try set.allow(["enabled", "disabled"])
    let (scores, preempts) = (
      ["multiPoint", "score"].contains(point), ["multiPoint", "postFilter"].contains(point)
    )
    for entry in try set["disabled"].list() {
      let name = try entry["name"].choice(of: Self.plugins + ["*"])
      let matching = ScorePlugin.allCases.filter { name == "*" || $0.rawValue == name }
      let isOnlyScore = [[.balancedAllocation], [.imageLocality]].contains(matching)
      if point == "score" || (scores && isOnlyScore) {
        for plugin in matching { weights[plugin] = 0 }
      } else if name == "DefaultPreemption" ? preempts : point == "postFilter" {
        self.preempts = self.preempts && name != "*" && name != "DefaultPreemption"
      } else if !["preScore", "queueSort"].contains(point) {
        throw entry.error(
          "filter plugins are always enabled; only score plugins and preemption can be disabled")
      }
    }
    for entry in try set["enabled"].list() {
      try entry.allow(["name", "weight"])
      let name = try entry["name"].choice(of: Self.plugins)
      if preempts, name == "DefaultPreemption" { self.preempts = true }
      guard scores, let plugin = ScorePlugin(rawValue: name) else { continue }
      weights[plugin] = max(
        1, try entry["weight"].ifPresent?.integer(in: 0...Int64(Int32.max)) ?? 1)
    }
  }

  private mutating func configure(_ plugin: String, _ args: JSONField) throws(JSONFieldError) {
    func allow(_ names: String...) throws(JSONFieldError) {
      try args.allow(["apiVersion", "kind"] + names)
    }
    switch plugin {
    case "NodeResourcesFit": try allow("scoringStrategy")
    case "InterPodAffinity":
      try allow("hardPodAffinityWeight")
      hardPodAffinityWeight = try args["hardPodAffinityWeight"].ifPresent?.integer(in: 0...100) ?? 1
    case "PodTopologySpread":
      try allow("defaultingType", "defaultConstraints")
      spreading = try Self.spreading(args)
    case "NodeResourcesBalancedAllocation":
      try allow("resources")
      for resource in try args["resources"].list() {
        _ = try resource["name"].choice(of: ["cpu", "memory"])
      }
    // These arguments only limit kube-scheduler's search time, and are ignored.
    case "DefaultPreemption": try allow("minCandidateNodesPercentage", "minCandidateNodesAbsolute")
    case "VolumeBinding": try allow("bindTimeoutSeconds")
    default: try allow()
    }
  }

  private static func resourceScores(_ args: JSONField?) throws(JSONFieldError) -> ResourceScores {
    var scores = ResourceScores()
    guard let strategy = args?["scoringStrategy"], strategy.isPresent else { return scores }
    try strategy.allow(["type", "resources", "requestedToCapacityRatio"])
    var resources: [ResourceScores.Resource] = []
    for entry in try strategy["resources"].list() {
      try entry.allow(["name", "weight"])
      guard let name = try entry["name"].ifPresent?.string() else { throw entry.expected("a name") }
      resources.append(
        .init(name: name, weight: max(1, try entry["weight"].ifPresent?.integer(in: 0...100) ?? 1)))
    }
    if !resources.isEmpty { scores.resources = resources }
    let types = ["LeastAllocated", "MostAllocated", "RequestedToCapacityRatio"]
    switch try strategy["type"].choice(of: types) {
    case "LeastAllocated": scores.strategy = .leastAllocated
    case "MostAllocated": scores.strategy = .mostAllocated
    default: scores.strategy = .ratio(try shape(strategy["requestedToCapacityRatio"]["shape"]))
    }
    return scores
  }

  private static func shape(_ field: JSONField) throws(JSONFieldError) -> [ResourceScores.Point] {
    var points: [ResourceScores.Point] = []
    for entry in try field.list() {
      try entry.allow(["utilization", "score"])
      let point = ResourceScores.Point(
        utilization: (try entry["utilization"].ifPresent?.integer(in: 0...100) ?? 0) * Score.max
          / 100,
        score: (try entry["score"].ifPresent?.integer(in: 0...10) ?? 0) * Score.max / 10)
      guard point.utilization > points.last?.utilization ?? -1 else {
        throw entry.error("utilization must be higher than in the previous entry of this list")
      }
      points.append(point)
    }
    guard !points.isEmpty else {
      throw field.error("at least one entry with a utilization and a score is required")
    }
    return points
  }

  private static func spreading(_ args: JSONField) throws(JSONFieldError) -> SpreadScores.Defaults {
    let (type, constraints) = (args["defaultingType"], try args["defaultConstraints"].list())
    guard type.isPresent, try type.choice(of: ["System", "List"]) == "List" else {
      guard constraints.isEmpty else {
        throw type.error("must be \"List\" when defaultConstraints is set")
      }
      return SpreadScores.Defaults()
    }
    var defaults = SpreadScores.Defaults.none
    for entry in constraints {
      try entry.allow(["maxSkew", "topologyKey", "whenUnsatisfiable"])
      _ = try entry["whenUnsatisfiable"].choice(of: ["ScheduleAnyway"])
      let skew = try entry["maxSkew"].ifPresent?.integer(in: 1...Int64(Int32.max)) ?? 1
      let key = try entry["topologyKey"].choice(of: ["kubernetes.io/hostname", NodeState.zoneLabel])
      if key == NodeState.zoneLabel { defaults.overZones = skew } else { defaults.overNodes = skew }
    }
    return defaults
  }
}
