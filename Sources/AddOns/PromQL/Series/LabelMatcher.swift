import Base
public import Regex

/// A condition on one label, such as `job=~"api.*"`.
public struct LabelMatcher: Sendable {
  public let name: String
  public let relation: Relation
  public let value: String
  private let pattern: Pattern?

  /// The raw values are the operators' PromQL syntax.
  public enum Relation: String, Sendable {
    case equals = "="
    case differs = "!="
    case matches = "=~"
    case matchesNot = "!~"
  }

  /// Throws if the relation needs a regular expression and `value` is not a valid one.
  public init(_ name: String, _ relation: Relation, _ value: String) throws(PatternError) {
    self.name = name
    self.relation = relation
    self.value = value
    pattern = relation == .matches || relation == .matchesNot ? try Pattern("^(?:\(value))$") : nil
  }

  /// The number of instructions in the regular expression, which measures its cost.
  public var patternSize: Int { pattern?.size ?? 0 }

  /// Returns whether a label value matches. Pass an empty string for a missing label.
  public func accepts(_ text: String) -> Bool {
    let isMatch = pattern?.matches(in: Bytes(text)) ?? (text == value)
    return isMatch == (relation == .equals || relation == .matches)
  }
}
