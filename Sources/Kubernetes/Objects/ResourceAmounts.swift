import Base

/// Amounts of the resources that pods ask for and nodes have. Sums that do not fit stop at the
/// largest number: such a pod fits nowhere.
public struct ResourceAmounts: Hashable, Sendable {
  /// Thousandths of a processor.
  public var cpuMilli: Int64 = 0
  public var memoryBytes: Int64 = 0
  public var ephemeralStorageBytes: Int64 = 0
  private var byName: [String: Int64] = [:]

  /// All other resources (`nvidia.com/gpu`, `hugepages-2Mi`), sorted by name.
  public var others: [Named] {
    byName.isEmpty
      ? [] : byName.sorted { $0.key < $1.key }.map { Named(name: $0.key, amount: $0.value) }
  }

  public struct Named: Equatable, Sendable {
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

  /// The larger one of each.
  public mutating func formMaximum(with other: ResourceAmounts) {
    combine(with: other) { max($0, $1) }
  }

  /// These amounts without the `others` that `other` lacks.
  func restricted(to other: ResourceAmounts) -> ResourceAmounts {
    var result = self
    result.byName = [:]
    for name in other.byName.keys { result.byName[name] = byName[name] }
    return result
  }

  /// The amount of one of `others`; 0 for a resource that is not there.
  public func amount(of name: String) -> Int64 {
    byName[name] ?? 0
  }

  private mutating func combine(
    with other: ResourceAmounts, _ operation: (Int64, Int64) -> Int64
  ) {
    cpuMilli = operation(cpuMilli, other.cpuMilli)
    memoryBytes = operation(memoryBytes, other.memoryBytes)
    ephemeralStorageBytes = operation(ephemeralStorageBytes, other.ephemeralStorageBytes)
    for (name, amount) in other.byName { byName[name] = operation(byName[name] ?? 0, amount) }
  }
}
