/// An operator between two operands, with the modifiers that determine how their series are
/// matched.
struct BinaryOperation: Sendable {
  let kind: Kind
  let modifiers: Modifiers
  let left: QueryExpression
  let right: QueryExpression

  struct Modifiers {
    /// With `bool` a comparison gives 0 or 1, instead of dropping samples.
    var returnsBool = false
    var matching = Grouping.allBut([])
    var cardinality = Cardinality.oneToOne
    /// The labels that `group_left` and `group_right` copy from the "one" side of the match.
    var copiedLabels: [String] = []
  }

  enum Cardinality { case oneToOne, manyToOne, oneToMany }

  enum Kind {
    case arithmetic(Arithmetic)
    case comparison(Comparison)
    case set(SetOperator)

    init?(_ text: String) {
      guard
        let kind = Arithmetic(rawValue: text).map(Kind.arithmetic)
          ?? Comparison(rawValue: text).map(Kind.comparison)
          ?? SetOperator(rawValue: text).map(Kind.set)
      else { return nil }
      self = kind
    }

    static let powerPrecedence = 6

    /// An operator with a higher number binds more tightly.
    var precedence: Int {
      switch self {
      case .set(.or): 1
      case .set: 2
      case .comparison: 3
      case .arithmetic(.add), .arithmetic(.subtract): 4
      case .arithmetic(.power): Self.powerPrecedence
      case .arithmetic: 5
      }
    }
  }

  enum SetOperator: String { case and, or, unless }

  enum Arithmetic: String {
    case add = "+"
    case subtract = "-"
    case multiply = "*"
    case divide = "/"
    case remainder = "%"
    case power = "^"
    case atan2

    func apply(_ left: Double, _ right: Double) -> Double {
      switch self {
      case .add: left + right
      case .subtract: left - right
      case .multiply: left * right
      case .divide: left / right
      case .remainder: left.truncatingRemainder(dividingBy: right)
      case .power: ElementaryMath.pow(left, right)
      case .atan2: ElementaryMath.atan2(left, right)
      }
    }
  }

  enum Comparison: String {
    case equal = "=="
    case unequal = "!="
    case less = "<"
    case atMost = "<="
    case greater = ">"
    case atLeast = ">="

    func evaluate(_ left: Double, _ right: Double) -> Bool {
      switch self {
      case .equal: left == right
      case .unequal: left != right
      case .less: left < right
      case .atMost: left <= right
      case .greater: left > right
      case .atLeast: left >= right
      }
    }
  }

  /// Whether the result keeps the metric name. Prometheus 2.42 also keeps it for `atan2`.
  var keepsName: Bool {
    if case .arithmetic(let arithmetic) = kind {
      arithmetic == .atan2
    } else {
      !modifiers.returnsBool
    }
  }

  /// Combines two values. A filtering comparison returns `value` if it is true, and otherwise nil.
  func apply(_ left: Double, _ right: Double, keeping value: Double) -> Double? {
    switch kind {
    case .arithmetic(let arithmetic): arithmetic.apply(left, right)
    case .comparison(let test) where modifiers.returnsBool: test.evaluate(left, right) ? 1 : 0
    case .comparison(let test): test.evaluate(left, right) ? value : nil
    case .set: preconditionFailure("set operators look at no values")
    }
  }
}
