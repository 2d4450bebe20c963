import Base
import Objects

/// The eviction thresholds of a node. The members correspond to the kubelet's `--eviction-` flags.
public struct EvictionSettings: Equatable, Sendable {
  /// Below these amounts, pods are evicted immediately.
  public var hard: [PressureSignal: EvictionThreshold] = [:]
  /// Below these amounts, pods are evicted after the signal's grace period in `softPeriods`.
  public var soft: [PressureSignal: EvictionThreshold] = [:]
  public var softPeriods: [PressureSignal: Duration] = [:]
  /// A crossed threshold stays crossed until this much more is available.
  public var minimumReclaim: [PressureSignal: EvictionThreshold] = [:]
  public var podGraceSecondsMax = 0
  /// How long a pressure condition stays set after the pressure ends, so that it does not flap.
  public var transitionPeriod = Duration.seconds(300)

  public init() {}
}

/// An amount of a resource: `100Mi`, `5%` of its capacity, or `5%:1Gi` for the smaller of the two.
public struct EvictionThreshold: Equatable, Sendable {
  private var share: Double?
  private var amountMax: Int64?

  public init?(_ text: String) {
    for part in text.split(byte: ":", omittingEmptySubsequences: false) {
      if part.hasSuffix("%") {
        guard share == nil, let percent = Double(part.dropLast()), (0...100).contains(percent)
        else { return nil }
        // In Kubernetes, 100% disables a threshold, like 0%.
        share = percent == 100 ? 0 : percent / 100
      } else {
        guard amountMax == nil, let amount = Quantity(String(part)), !amount.isNegative
        else { return nil }
        amountMax = amount.value
      }
    }
  }

  func absoluteAmount(of capacity: Int64) -> Int64 {
    let part = share.flatMap { Int64(exactly: ($0 * Double(capacity)).rounded()) }
    return min(part ?? .max, amountMax ?? .max)
  }
}
