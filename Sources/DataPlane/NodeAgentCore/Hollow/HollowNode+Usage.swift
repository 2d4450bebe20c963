public import Base
import JSON
public import Objects

extension HollowNode {
  /// The annotation that sets the usage of each running container of a pod: `cpu=250m,memory=64Mi`.
  public static let usageAnnotation = "keelson.dev/hollow-usage"

  /// Returns the node's usage, which is the sum of what its pods' annotations currently specify.
  public func usage(at now: WallTime) -> NodeUsage {
    let window = UsageWindow(end: now, length: .zero)
    let pods = podUIDs.compactMap { uid -> PodUsage? in
      let running = (runtime.observedState(of: uid)?.containers ?? []).filter { $0.running != nil }
      guard !running.isEmpty, let pod = podSpec(uid) else { return nil }
      let usage = Self.annotatedUsage(of: pod)
      return PodUsage(
        uid: uid, window: window, containers: running.reduce(into: [:]) { $0[$1.name] = usage })
    }
    return NodeUsage(window: window, total: pods.map(\.total).reduce(.zero, +), pods: pods)
  }

  private static func annotatedUsage(of pod: StoredPodSpec) -> ResourceUsage {
    guard let json = try? JSONValue(parsing: pod.value) else { return .zero }
    return ResourceUsage(
      annotation: CoreV1.Pod(value: json).metadata.annotations[usageAnnotation] ?? "")
  }
}

extension ResourceUsage {
  /// A missing or invalid amount counts as zero.
  init(annotation: String) {
    var amounts: [Substring: Quantity] = [:]
    for part in annotation.filter({ $0 != " " }).split(byte: ",") {
      let sides = part.split(byte: "=")
      if sides.count == 2 { amounts[sides[0]] = Quantity(String(sides[1])) }
    }
    self.init(cpu: amounts["cpu"] ?? .zero, memory: amounts["memory"] ?? .zero)
  }
}
