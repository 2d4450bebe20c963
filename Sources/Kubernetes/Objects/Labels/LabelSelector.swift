import Base
public import JSON

/// A label selector: a meta/v1 LabelSelector, or the text form of `--selector`.
public struct LabelSelector: Hashable, Sendable {
  /// The requirements, sorted by key, all of which must match. Nil selects nothing.
  private let requirements: [Requirement]?

  public struct Requirement: Hashable, Sendable {
    public let key: String
    public let condition: Condition

    public enum Condition: Hashable, Sendable {
      case equals(String)
      case notEquals(String)
      /// The values are sorted and unique.
      case anyOf([String])
      case noneOf([String])
      case exists
      case doesNotExist
      case greaterThan(Int64)
      case lessThan(Int64)
    }

    public init(_ key: String, _ condition: Condition) {
      self.key = key
      self.condition =
        switch condition {
        case .anyOf(let values): .anyOf(Set(values).sorted())
        case .noneOf(let values): .noneOf(Set(values).sorted())
        case .equals, .notEquals, .exists, .doesNotExist, .greaterThan, .lessThan: condition
        }
    }
  }

  /// The selector that matches nothing, which is the meaning of a missing selector.
  public static let nothing = LabelSelector(requirements: nil)
  public static let everything = LabelSelector([])

  private init(requirements: [Requirement]?) {
    self.requirements = requirements
  }

  public init(_ requirements: [Requirement]) {
    self.requirements =
      requirements.count < 2
      ? requirements : requirements.map { ($0.sortKey, $0) }.sorted { $0.0 < $1.0 }.map { $0.1 }
  }

  public init(matchLabels: [String: String]) {
    self.init(matchLabels.map { Requirement($0.key, .equals($0.value)) })
  }

  /// A missing or null selector selects nothing.
  public init(json: JSONValue?) throws(LabelSelectorError) {
    guard let json, !json.isNull else {
      self = .nothing
      return
    }
    guard let object = json.object else { throw .wrongType(path: "") }
    var requirements: [Requirement] = []
    if let labels = object["matchLabels"], !labels.isNull {
      guard let members = labels.object?.members else { throw .wrongType(path: "matchLabels") }
      for member in members {
        guard let value = member.value.string else {
          throw .wrongType(path: "matchLabels.\(member.name)")
        }
        requirements.append(Requirement(member.name, .equals(value)))
      }
    }
    if let expressions = object["matchExpressions"], !expressions.isNull {
      guard let elements = expressions.array else { throw .wrongType(path: "matchExpressions") }
      for (index, element) in elements.enumerated() {
        requirements.append(try Requirement(element, path: "matchExpressions[\(index)]"))
      }
    }
    self.init(requirements)
  }

  /// An absent or invalid selector selects nothing.
  public init(_ selector: MetaV1.LabelSelector?) {
    self = (try? LabelSelector(json: selector?.value)) ?? .nothing
  }

  public var isNothing: Bool { requirements == nil }
  public var isEverything: Bool { requirements?.isEmpty ?? false }

  /// The labels that every selected object has, each with its allowed values.
  public var requiredValues: [(key: String, values: [String])] {
    (requirements ?? []).compactMap { requirement in
      switch requirement.condition {
      case .equals(let value): (requirement.key, [value])
      case .anyOf(let values): (requirement.key, values)
      case .notEquals, .noneOf, .exists, .doesNotExist, .greaterThan, .lessThan: nil
      }
    }
  }

  public func matches(_ labels: [String: String]) -> Bool {
    guard let requirements else { return false }
    return requirements.allSatisfy { $0.matches(labels[$0.key]) }
  }
}

extension LabelSelector.Requirement {
  /// A missing label matches `notEquals`, `noneOf` and `doesNotExist`.
  public func matches(_ label: String?) -> Bool {
    switch condition {
    case .equals(let value): label == value
    case .notEquals(let value): label != value
    case .anyOf(let values): label.map(values.contains) ?? false
    case .noneOf(let values): !(label.map(values.contains) ?? false)
    case .exists: label != nil
    case .doesNotExist: label == nil
    case .greaterThan(let bound): label.flatMap { Int64($0) }.map { $0 > bound } ?? false
    case .lessThan(let bound): label.flatMap { Int64($0) }.map { $0 < bound } ?? false
    }
  }

  /// A meta/v1 LabelSelectorRequirement.
  fileprivate init(_ json: JSONValue, path: String) throws(LabelSelectorError) {
    guard json.object != nil else { throw .wrongType(path: path) }
    guard let key = json["key"]?.string else { throw .wrongType(path: "\(path).key") }
    guard let name = json["operator"]?.string else { throw .wrongType(path: "\(path).operator") }
    var values: [String] = []
    if let given = json["values"], !given.isNull {
      guard let elements = given.array else { throw .wrongType(path: "\(path).values") }
      for (index, element) in elements.enumerated() {
        guard let value = element.string else { throw .wrongType(path: "\(path).values[\(index)]") }
        values.append(value)
      }
    }
    switch name {
    case "In" where values.isEmpty, "NotIn" where values.isEmpty:
      throw .valuesRequired(path: "\(path).values")
    case "Exists" where !values.isEmpty, "DoesNotExist" where !values.isEmpty:
      throw .valuesForbidden(path: "\(path).values")
    case "In": self.init(key, .anyOf(values))
    case "NotIn": self.init(key, .noneOf(values))
    case "Exists": self.init(key, .exists)
    case "DoesNotExist": self.init(key, .doesNotExist)
    default: throw .unknownOperator(name, path: "\(path).operator")
    }
  }

  fileprivate var sortKey: String { "\(key)\u{0}\(description)" }
}

/// An error in a label selector. Paths are relative to the selector.
public enum LabelSelectorError: Error, Equatable, Sendable {
  case wrongType(path: String)
  case unknownOperator(String, path: String)
  case valuesRequired(path: String)
  case valuesForbidden(path: String)
  /// An error in the text form, with apimachinery's message.
  case text(String)
}

// MARK: - Text

extension LabelSelector.Requirement: CustomStringConvertible {
  public var description: String {
    switch condition {
    case .equals(let value): "\(key)=\(value)"
    case .notEquals(let value): "\(key)!=\(value)"
    case .anyOf(let values): "\(key) in (\(values.joined(separator: ",")))"
    case .noneOf(let values): "\(key) notin (\(values.joined(separator: ",")))"
    case .exists: key
    case .doesNotExist: "!\(key)"
    case .greaterThan(let bound): "\(key)>\(bound)"
    case .lessThan(let bound): "\(key)<\(bound)"
    }
  }
}

extension LabelSelector: CustomStringConvertible {
  /// The text form, as labels.Selector prints it: sorted by key, and empty if it selects
  /// everything.
  public var description: String {
    (requirements ?? []).map(\.description).joined(separator: ",")
  }
}

extension LabelSelectorError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .wrongType(let path):
      path.isEmpty ? "the selector must be an object" : "\(path) is missing or has the wrong type"
    case .unknownOperator(let name, let path):
      "\(path) must be In, NotIn, Exists or DoesNotExist, not \"\(name)\""
    case .valuesRequired(let path): "\(path) must not be empty if the operator is In or NotIn"
    case .valuesForbidden(let path):
      "\(path) must be empty if the operator is Exists or DoesNotExist"
    case .text(let text): text
    }
  }
}
