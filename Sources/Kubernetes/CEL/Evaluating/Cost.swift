/// Each step of an evaluation has a price, which counts against the expression's cost limit. The
/// unit and most prices are those of Kubernetes.
enum Cost {
  static let lookup = 1.0
  static let newList = 10.0
  static let newMap = 30.0
  /// Each round of a loop costs this beside its body.
  static let iteration = 3.0

  /// Returns the cost of going once through a text or a list of that extent.
  static func ofTraversal(over size: Double) -> Double { (size / 10).rounded(.up) }
}
