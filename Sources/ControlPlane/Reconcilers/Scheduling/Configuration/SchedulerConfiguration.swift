import Base
public import JSON

/// The profiles of one scheduler, as defined by a KubeSchedulerConfiguration.
public struct SchedulerConfiguration: Sendable {
  /// The profiles by `spec.schedulerName`.
  private(set) var profiles: [String: SchedulerProfile]
  public private(set) var ignoredFields: [String] = []

  /// Makes the choice among equal nodes depend only on `seed` and the pod's name.
  public mutating func setSeed(_ seed: UInt64) {
    for name in profiles.keys { profiles[name]?.seed = seed }
  }

  private static let ignorableFields = [
    "clientConnection", "parallelism", "podInitialBackoffSeconds", "podMaxBackoffSeconds",
    "leaderElection", "enableProfiling", "enableContentionProfiling", "delayCacheUntilActive",
  ]

  /// The name of the leader election. Schedulers with the same name are replicas, of which one is
  /// active. One without the default profile is an additional scheduler, and runs alongside the
  /// default one.
  var electionName: String {
    guard profiles[Scheduler.schedulerName] == nil else { return "scheduler" }
    return "scheduler-" + (profiles.keys.min() ?? "")
  }

  /// Creates Kubernetes' default profile, and the bin-packing profile `most-allocated`.
  public init() {
    profiles = [
      Scheduler.schedulerName: SchedulerProfile(),
      "most-allocated": .binPacking(by: ResourceScores(strategy: .mostAllocated)),
    ]
  }

  /// Throws for any unsupported setting that would affect placement.
  public init(_ json: JSONValue) throws(JSONFieldError) {
    let file = JSONField(json)
    _ = try file["kind"].readChoice(of: ["KubeSchedulerConfiguration"])
    _ = try file["apiVersion"].readChoice(of: ["kubescheduler.config.k8s.io/v1"])
    let read = ["apiVersion", "kind", "profiles", "percentageOfNodesToScore"]
    try file.rejectUnknownMembers(read + Self.ignorableFields + ["extenders"])
    if let extender = try file["extenders"].list().first {
      throw extender.error("scheduler extenders are not supported; remove them")
    }
    ignoredFields = Self.ignorableFields.filter { file[$0].isPresent }
    let percentage: Int64 =
      try file["percentageOfNodesToScore"].ifPresent?.integer(in: 0...100) ?? 0
    let listed = try file["profiles"].list()
    profiles = [:]
    for field in listed.isEmpty ? [JSONField([:], path: "profiles")] : listed {
      let name = try field["schedulerName"].ifPresent?.string() ?? Scheduler.schedulerName
      guard !name.isEmpty, !name.contains(byte: "/") else {
        throw field["schedulerName"].expectationError("a name without a slash")
      }
      guard profiles[name] == nil else { throw field.error("duplicate profile name \(name)") }
      profiles[name] = try SchedulerProfile(field, percentage: percentage)
    }
  }
}
