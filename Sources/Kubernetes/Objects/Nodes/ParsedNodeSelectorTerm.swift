/// One term of a node selector. All of its requirements must match (core/v1 NodeSelectorTerm).
public struct ParsedNodeSelectorTerm: Hashable, Sendable {
  private let labels: [Requirement]
  private let fields: [Requirement]

  public init(_ term: CoreV1.NodeSelectorTerm) {
    labels = term.matchExpressions.map(Requirement.init)
    fields = term.matchFields.map(Requirement.init)
  }

  /// An empty or invalid term matches no node.
  public func matches(_ node: ObjectMeta) -> Bool {
    guard !labels.isEmpty || !fields.isEmpty else { return false }
    return labels.allSatisfy { $0.matches(node.labels[$0.key]) }
      && fields.allSatisfy { $0.key == "metadata.name" && $0.matches(node.name) }
  }

  /// The node name that the term requires, if it allows exactly one.
  var requiredNodeName: String? {
    fields.first { $0.key == "metadata.name" && $0.relation == .isIn && $0.values.count == 1 }?
      .values.first
  }
}

extension ParsedNodeSelectorTerm {
  private struct Requirement: Hashable, Sendable {
    let key: String
    let relation: Relation?
    let values: [String]

    enum Relation: String {
      case isIn = "In"
      case notIn = "NotIn"
      case exists = "Exists"
      case doesNotExist = "DoesNotExist"
      case greater = "Gt"
      case less = "Lt"
    }

    init(_ requirement: CoreV1.NodeSelectorRequirement) {
      key = requirement.key
      relation = Relation(rawValue: requirement.operator)
      values = requirement.values
    }

    func matches(_ text: String?) -> Bool {
      switch relation {
      case .isIn: text.map(values.contains) ?? false
      case .notIn: text.map { !values.contains($0) } ?? true
      case .exists: text != nil
      case .doesNotExist: text == nil
      case .greater: satisfiesComparison(text, >)
      case .less: satisfiesComparison(text, <)
      case nil: false
      }
    }

    /// Compares the label with the single value. Both must be integers.
    private func satisfiesComparison(_ text: String?, _ predicate: (Int64, Int64) -> Bool) -> Bool {
      guard values.count == 1, let bound = values.first.flatMap({ Int64($0) }),
        let number = text.flatMap({ Int64($0) })
      else { return false }
      return predicate(number, bound)
    }
  }
}
