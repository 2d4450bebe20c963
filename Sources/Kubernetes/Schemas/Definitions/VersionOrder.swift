/// Orders the versions of a group as Kubernetes prefers them (apimachinery
/// CompareKubeAwareVersionStrings): `v10`, `v2`, `v1`, `v2beta1`, `v1beta1`, `v1alpha1`, and then
/// all others by name.
public enum VersionOrder {
  public static func isBefore(_ left: String, _ right: String) -> Bool {
    switch (sortKey(left), sortKey(right)) {
    case (let left?, let right?): left > right
    case (nil, nil): left < right
    case (let left, _): left != nil
    }
  }

  /// Returns the maturity, major and minor number, or nil for a name of another form.
  private static func sortKey(_ name: String) -> (Int, Int, Int)? {
    guard name.hasPrefix("v") else { return nil }
    let digits = name.dropFirst().prefix(while: \.isNumber)
    guard let major = Int(digits) else { return nil }
    let rest = name[digits.endIndex...]
    if rest.isEmpty { return (2, major, 0) }
    for (maturity, word) in ["alpha", "beta"].enumerated() where rest.hasPrefix(word) {
      let minor = rest.dropFirst(word.count)
      guard minor.allSatisfy(\.isNumber) else { return nil }
      return Int(minor).map { (maturity, major, $0) }
    }
    return nil
  }
}
