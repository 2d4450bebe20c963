import Base

/// The cost limit for finding one pod's devices, in CEL cost units.
///
/// Each examined node adds enough budget for ordinary claims. Any further cost comes from a reserve
/// shared by all nodes, whose use delays the namespace's next pods (`DeviceSearchBackoff`).
final class DeviceSearchBudget {
  private var unusedBudget = DeviceSearchBudget.budgetPerPod
  private(set) var usedReserve = 0

  /// The size of the shared reserve. It takes about half a second to use, and equals Kubernetes'
  /// cost limit for one selector.
  private static let reserve = 1_000_000
  private static let budgetPerPod = 20_000
  private static let budgetPerNode = 1000
  private static let budgetPerDevice = 200

  static let message = "the selectors and constraints of the claims are too expensive to evaluate"

  var remaining: Int { unusedBudget + Self.reserve - usedReserve }

  func increaseBudgetForNode(deviceCount: Int) {
    unusedBudget += Self.budgetPerNode + deviceCount * Self.budgetPerDevice
  }

  func trySpend(_ cost: Int) -> Bool {
    let (isAffordable, excess) = (cost <= remaining, max(0, cost - unusedBudget))
    unusedBudget -= cost - excess
    usedReserve = min(Self.reserve, usedReserve + excess)
    return isAffordable
  }
}

/// Delays the pods with ResourceClaims in a namespace whose device searches have used the reserve
/// of `DeviceSearchBudget`, so that those searches take at most about a tenth of the scheduler's
/// time.
struct DeviceSearchBackoff {
  /// For each namespace, the wall time in milliseconds until which it has used up its share of the
  /// scheduler's time.
  private var usedUntil: [String: Int64] = [:]

  private static let costPerMillisecond: Int64 = 200
  private static let burstMilliseconds: Int64 = 1000
  /// The maximum delay. A longer one means that the clock was set back, and is ignored.
  private static let delayMillisecondsMax: Int64 = 600_000

  mutating func chargeSearchCost(_ cost: Int, to namespace: String, now: WallTime) {
    guard cost > 0 else { return }
    usedUntil = usedUntil.filter {
      (1...Self.delayMillisecondsMax).contains($0.value - now.milliseconds)
    }
    usedUntil[namespace, default: now.milliseconds] += Int64(cost) / Self.costPerMillisecond
  }

  func remainingDelay(of namespace: String, now: WallTime) -> Duration? {
    let remaining = (usedUntil[namespace] ?? 0) - now.milliseconds
    guard remaining > Self.burstMilliseconds, remaining <= Self.delayMillisecondsMax else {
      return nil
    }
    return .milliseconds(remaining - Self.burstMilliseconds)
  }
}
