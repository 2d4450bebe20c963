/// The cost of each evaluation step, which counts against the expression's cost limit. The unit and
/// most costs match those of Kubernetes.
enum EvaluationCost {
  static let lookup = 1.0
  static let newList = 10.0
  static let newMap = 30.0
  /// The cost of each loop iteration, in addition to its body.
  static let iteration = 3.0

  static func ofTraversal(over size: Double) -> Double { (size / 10).rounded(.up) }
}
