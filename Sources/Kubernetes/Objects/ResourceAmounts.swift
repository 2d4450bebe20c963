import Base

/// Amounts of the resources that pods request and nodes provide. Sums saturate on overflow, so such
/// a pod fits on no node.
public struct ResourceAmounts: Hashable, Sendable {
  public var cpuMilli: Int64 = 0
  public var memoryBytes: Int64 = 0
  public var ephemeralStorageBytes: Int64 = 0
  private var byName: [String: Int64] = [:]

  /// All other resources (`nvidia.com/gpu`, `hugepages-2Mi`), sorted by name.
  public var others: [NamedAmount] {
    byName.isEmpty
      ? [] : byName.sorted { $0.key < $1.key }.map { NamedAmount(name: $0.key, amount: $0.value) }
  }

  public struct NamedAmount: Equatable, Sendable {
    public let name: String
    public var amount: Int64
  }

  public init() {}

  /// Reads all resources but `pods`. Negative quantities are ignored.
  public init(_ list: ResourceList) {
    for (name, quantity) in list.entries where !quantity.isNegative {
      switch name {
      case "cpu": cpuMilli = quantity.milliValue
      case "memory": memoryBytes = quantity.value
      case "ephemeral-storage": ephemeralStorageBytes = quantity.value
      case "pods": break
      default: byName[name] = quantity.value
      }
    }
  }

  public mutating func add(_ other: ResourceAmounts) {
    combine(with: other) { left, right in
      let (sum, overflow) = left.addingReportingOverflow(right)
      return overflow ? .max : sum
    }
  }

  public mutating func formMaximum(with other: ResourceAmounts) {
    combine(with: other) { max($0, $1) }
  }

  /// Returns these amounts without the `others` that are missing from `other`.
  func restricted(to other: ResourceAmounts) -> ResourceAmounts {
    var result = self
    result.byName = [:]
    for name in other.byName.keys { result.byName[name] = byName[name] }
    return result
  }

  /// Returns the amount of one of `others`, or 0 if it is missing.
  public func amount(of name: String) -> Int64 {
    byName[name] ?? 0
  }

  private mutating func combine(with other: ResourceAmounts, _ operation: (Int64, Int64) -> Int64) {
    cpuMilli = operation(cpuMilli, other.cpuMilli)
    memoryBytes = operation(memoryBytes, other.memoryBytes)
    ephemeralStorageBytes = operation(ephemeralStorageBytes, other.ephemeralStorageBytes)
    for (name, amount) in other.byName { byName[name] = operation(byName[name] ?? 0, amount) }
  }
}
