import JSON
import Objects

/// The bandwidth annotations of a pod. They are validated only when a CNI plugin needs them, so
/// that an invalid value cannot affect a running pod.
public struct PodBandwidth: Hashable, Sendable {
  /// The annotation values by direction.
  private var values: [String: String] = [:]

  private static let directions = ["ingress", "egress"]
  /// The range that Kubernetes accepts: 1k to 1P.
  private static let bitsPerSecond: ClosedRange<Int64> = 1000...1_000_000_000_000_000
  /// A burst must hold a jumbo frame, and the bandwidth plugin rejects large values.
  private static let burstBits: ClosedRange<Int64> = (1 << 17)...Int64(UInt32.max)

  public init() {}

  init(annotations: StringMap) {
    for direction in Self.directions {
      values[direction] = annotations[Self.annotationKey(direction)]
    }
  }

  public var isEmpty: Bool { values.isEmpty }

  private static func annotationKey(_ direction: String) -> String {
    "kubernetes.io/\(direction)-bandwidth"
  }

  /// Returns the argument of the CNI capability `bandwidth`, or nil if the pod has no limits.
  func capabilityArgument() throws(HostOperationError) -> JSONValue? {
    var argument = JSONObject()
    for direction in Self.directions {
      guard let text = values[direction] else { continue }
      guard let rate = Quantity(text)?.value, Self.bitsPerSecond.contains(rate) else {
        throw HostOperationError(
          "invalid annotation \(Self.annotationKey(direction)): specify bits per second between 1k "
            + "and 1P, such as 10M")
      }
      let burst = min(max(rate / 10, Self.burstBits.lowerBound), Self.burstBits.upperBound)
      argument[direction + "Rate"] = .number(JSONNumber(rate))
      argument[direction + "Burst"] = .number(JSONNumber(burst))
    }
    guard !argument.isEmpty else { return .none }
    return .object(argument)
  }
}

extension SandboxSpec {
  public func bandwidthWarning(chain: CNIChain?) -> PodEventRecord? {
    guard !bandwidth.isEmpty, chain?.limitsBandwidth != true else { return nil }
    let cause =
      usesHostNetwork
      ? "the pod uses the host network"
      : "the pod's network was set up without the CNI bandwidth plugin; add the plugin as "
        + "described in 'keelson help cni', then recreate the pod"
    return PodEventRecord(
      pod: pod, fieldPath: "", isWarning: true, reason: "BandwidthNotEnforced",
      message: "The bandwidth annotations are not enforced, because \(cause)")
  }
}
