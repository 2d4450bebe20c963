import Base

/// Checks whether rules cover other rules, to prevent privilege escalation and to avoid adding
/// redundant rules (apiserver rbac/validation).
extension PolicyRule {
  /// The maximum number of parts that a rule is split into. A larger rule counts as not covered.
  static let partsMax = 2_000
  /// The maximum number of string comparisons in one call of `uncoveredRules`. After that, no rule
  /// counts as covered.
  private static let comparisonsMax = 100_000_000

  /// Returns the parts of `requested` that `held` does not cover, as small rules: one group,
  /// resource and name, or one path, each with the missing verbs.
  public static func uncoveredRules(from held: [PolicyRule], of requested: [PolicyRule])
    -> [PolicyRule]
  {
    var missing: [PolicyRule] = []
    var budget = comparisonsMax
    func isCovered(_ rule: PolicyRule) -> Bool {
      for heldRule in held {
        budget -= heldRule.maxComparisonCount(with: rule)
        guard budget >= 0 else { return false }
        if heldRule.covers(rule) { return true }
      }
      return false
    }
    for rule in requested where !isCovered(rule) {
      // Each rule can expand to thousands of parts, so further rules are reported unsplit.
      guard missing.count < partsMax, let parts = rule.parts else {
        missing.append(rule)
        continue
      }
      missing += parts.filter { !isCovered($0) }
    }
    return mergingVerbs(missing)
  }

  /// Whether everything that `rule` allows is allowed by this one alone.
  func covers(_ rule: PolicyRule) -> Bool {
    guard Self.areAllMatched(rule.verbs, in: verbs) else { return false }
    if !rule.paths.isEmpty {
      return rule.resources.isEmpty
        && rule.paths.allSatisfy { path in paths.contains { Self.pathPattern($0, covers: path) } }
    }
    return Self.areAllMatched(rule.groups, in: groups)
      && (resources.contains("*") || rule.resources.allSatisfy(matchesResource))
      && (names.isEmpty || !rule.names.isEmpty && rule.names.allSatisfy(names.contains(exactly:)))
  }

  /// An upper bound on the cost of `covers`.
  private func maxComparisonCount(with rule: PolicyRule) -> Int {
    var count = 16 + verbs.count * rule.verbs.count + groups.count * rule.groups.count
    count += resources.count * rule.resources.count + names.count * rule.names.count
    return count + paths.count * rule.paths.count
  }

  private static func areAllMatched(_ texts: [String], in list: [String]) -> Bool {
    list.contains("*") || texts.allSatisfy(list.contains(exactly:))
  }

  private func matchesResource(_ text: String) -> Bool {
    if resources.contains(exactly: text) { return true }
    guard let slash = text.utf8.lastIndex(of: UInt8(ascii: "/")) else { return false }
    return resources.contains(exactly: "*\(text[slash...])")
  }

  /// The rule split into single permissions, or nil if there are too many.
  private var parts: [PolicyRule]? {
    let names = names.isEmpty ? [[]] : names.map { [$0] }
    var count = verbs.count
    for factor in [groups.count, resources.count, names.count] {
      count = count.multipliedReportingOverflow(by: factor).partialValue
      // Each list comes from a request body of bounded size, so the product cannot overflow.
      guard count <= Self.partsMax else { return nil }
    }
    guard verbs.count * paths.count <= Self.partsMax else { return nil }
    var parts: [PolicyRule] = []
    for group in groups {
      for resource in resources {
        for name in names {
          for verb in verbs {
            parts.append(
              PolicyRule(verbs: [verb], groups: [group], resources: [resource], names: name))
          }
        }
      }
    }
    for path in paths {
      for verb in verbs { parts.append(PolicyRule(verbs: [verb], paths: [path])) }
    }
    return parts
  }

  /// Merges parts that differ only in their verb, at the position of the first.
  private static func mergingVerbs(_ parts: [PolicyRule]) -> [PolicyRule] {
    var joined: [PolicyRule] = []
    var indexes: [PolicyRule: Int] = [:]
    for part in parts {
      guard part.paths.isEmpty, part.verbs.count == 1 else {
        joined.append(part)
        continue
      }
      var subject = part
      subject.verbs = []
      if let index = indexes[subject] {
        if !joined[index].verbs.contains(part.verbs[0]) { joined[index].verbs += part.verbs }
      } else {
        indexes[subject] = joined.count
        joined.append(part)
      }
    }
    return joined
  }

  /// The rule as shown in messages: `{APIGroups:[""], Resources:["pods"], Verbs:["get" "list"]}`.
  public var text: String {
    let lists = [
      ("APIGroups", groups), ("Resources", resources), ("NonResourceURLs", paths),
      ("ResourceNames", names), ("Verbs", verbs),
    ]
    let parts = lists.filter { !$0.1.isEmpty }.map { name, texts in
      "\(name):[\(texts.map(GoStringFormatting.quoted).joined(separator: " "))]"
    }
    return "{\(parts.joined(separator: ", "))}"
  }
}
