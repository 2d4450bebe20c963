public import Base
public import Objects

/// Computes usage from counter samples. The CPU rate is measured between the newest sample and one
/// that is at least five seconds older.
public struct UsageMeter: Sendable {
  /// The samples, oldest first. At most one is `windowMin` or more older than the newest.
  private var samples: [UsageSample] = []

  private static let windowMin = Duration.seconds(5)
  /// The minimum time between samples. A shorter interval would be too imprecise.
  private static let resolution = Duration.seconds(1)

  public init() {}

  public func needsSample(at now: Instant) -> Bool {
    samples.last.map { now - $0.moment.instant >= Self.resolution } ?? true
  }

  public mutating func add(_ sample: UsageSample) {
    let now = sample.moment.instant
    guard needsSample(at: now) else { return }
    samples.removeFirst(samples.lastIndex { now - $0.moment.instant >= Self.windowMin } ?? 0)
    samples.append(sample)
  }

  /// Nil before the second sample.
  public var usage: NodeUsage? {
    guard samples.count > 1, let old = samples.first, let new = samples.last else { return nil }
    let length = new.moment.instant - old.moment.instant
    return NodeUsage(
      window: UsageWindow(end: new.moment.wall, length: .milliseconds(length.milliseconds)),
      total: new.node.usage(since: old.node.cpuTime, over: length),
      pods: Dictionary(grouping: new.containers.keys, by: \.pod).compactMap {
        Self.usage(of: $0, $1, from: old, to: new)
      })
  }

  /// Returns a pod's usage, or nil while one of its containers is too new to measure. A partial sum
  /// would be mistaken for the pod's total.
  private static func usage(
    of uid: String, _ containers: [RunningContainer], from old: UsageSample, to new: UsageSample
  ) -> PodUsage? {
    var pod = PodUsage(
      uid: uid, window: UsageWindow(end: new.moment.wall, length: .zero), containers: [:])
    for container in containers {
      // A container that is missing from the old sample started with its counters at zero.
      let before = old.containers[container]?.cpuTime
      let length =
        before == nil
        ? new.moment.elapsed(since: container.run.startedAt)
        : new.moment.instant - old.moment.instant
      guard length >= resolution else { return nil }
      pod.containers[container.name] =
        new.containers[container]?.usage(since: before ?? .zero, over: length)
      pod.window.length = max(pod.window.length, .milliseconds(length.milliseconds))
    }
    return pod
  }
}

extension UsageSample.Counters {
  fileprivate func usage(since before: Duration, over length: Duration) -> ResourceUsage {
    let spent = Int128((cpuTime - before).nanoseconds)
    return ResourceUsage(
      cpuNanocores: Int64(clamping: spent * 1_000_000_000 / Int128(length.nanoseconds)),
      memoryBytes: workingSetBytes)
  }
}
