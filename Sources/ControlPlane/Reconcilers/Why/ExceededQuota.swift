import Base
import Objects

/// The amounts by which one more pod would exceed a quota.
struct ExceededQuota {
  private let quota: String
  private var resources: [(name: String, asked: Quantity, used: Quantity, hard: Quantity)] = []

  /// Parses Kubernetes' quota rejection, or returns nil for any other text: `exceeded quota: small,
  /// requested: pods=1, used: pods=2, limited: pods=2`.
  init?(_ reason: String) {
    let tokens = reason.split(byte: " ")
    guard tokens.count == 9, tokens.starts(with: ["exceeded", "quota:"]) else { return nil }
    quota = String(tokens[2].dropLast())
    let lists = [4, 6, 8].map { tokens[$0].split(byte: ",").map { $0.split(byte: "=") } }
    for (requested, (used, hard)) in zip(lists[0], zip(lists[1], lists[2])) {
      let amounts = [requested, used, hard].compactMap { Quantity(String($0.last ?? "")) }
      guard amounts.count == 3, let name = requested.first else { return nil }
      resources.append((String(name), amounts[0], amounts[1], amounts[2]))
    }
  }

  func explanation(forPods count: Int64) -> StatusExplanation {
    let uses = resources.map { "\($0.name) usage is \($0.used) of \($0.hard)" }
    let needs = resources.map { resource in
      "\(resource.name)=\(Self.sum(resource.used, count, times: resource.asked))"
    }
    return StatusExplanation(
      "resourcequota/\(quota) does not allow another pod", formatList(uses),
      suggestion: "raise the quota to \(formatList(needs))")
  }

  /// Returns `base + count * each` by repeated doubling, which preserves the quantity's format.
  private static func sum(_ base: Quantity, _ count: Int64, times each: Quantity) -> Quantity {
    var (total, power, remaining) = (base, each, count)
    while remaining > 0 {
      if remaining % 2 == 1 { total = power.adding(total) ?? total }
      (power, remaining) = (power.adding(power) ?? power, remaining / 2)
    }
    return total
  }
}
