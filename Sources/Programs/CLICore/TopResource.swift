import Objects

/// A resource that `keelson top` reports. CPU is in millicores, and memory and storage are in
/// bytes.
public enum TopResource: String, CaseIterable, Sendable {
  case cpu
  case memory
  case pods
  /// Ephemeral storage: the disk that holds a node's data directory.
  case storage

  /// The resource's name in JSON output, which includes its unit.
  var jsonName: String {
    switch self {
    case .cpu: "cpuMillicores"
    case .memory: "memoryBytes"
    case .pods: "pods"
    case .storage: "storageBytes"
    }
  }

  func amount(in amounts: ResourceAmounts, pods: Int64) -> Int64 {
    switch self {
    case .cpu: amounts.cpuMilli
    case .memory: amounts.memoryBytes
    case .pods: pods
    case .storage: amounts.ephemeralStorageBytes
    }
  }

  /// Formats an amount for a table, such as `250m` or `1.5Gi`. An unknown amount is a dash.
  func formatAmount(_ amount: Int64?) -> String {
    guard let amount else { return "-" }
    switch self {
    case .cpu: return amount % 1000 == 0 ? "\(amount / 1000)" : "\(amount)m"
    case .pods: return "\(amount)"
    case .memory, .storage: return Self.format(bytes: amount)
    }
  }

  private static func format(bytes: Int64) -> String {
    let units = ["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"]
    let power = units.indices.last { bytes >> (10 * $0) > 0 } ?? 0
    let unit = Int128(1) << (10 * power)
    let tenths = (Int128(bytes) * 10 + unit / 2) / unit
    let isInteger = tenths >= 1000 || tenths % 10 == 0
    return (isInteger ? "\((tenths + 5) / 10)" : "\(tenths / 10).\(tenths % 10)") + units[power]
  }
}

extension Sequence<Int64> {
  /// The sum, saturating on overflow, because a pod may request any amount.
  var sum: Int64 { Int64(clamping: reduce(Int128(0)) { $0 + Int128($1) }) }
}
