/// Unicode simple case folding, which finds scalars that differ only by case.
enum CaseFolding {
  /// Returns all case variants of the scalar, including itself.
  static func variants(of scalar: UInt32) -> [UInt32] {
    guard scalar >= 128 else { return asciiVariants(of: scalar) }
    return groups[fold(scalar)] ?? [scalar]
  }

  /// A fast path for ASCII, so that most patterns never build the table.
  private static func asciiVariants(of scalar: UInt32) -> [UInt32] {
    let lower = scalar | 0x20
    guard (0x61...0x7A).contains(lower) else { return [scalar] }
    // The Kelvin sign (U+212A) is a case variant of `k`, and the long s (U+017F) is one of `s`.
    let nonASCIIVariants: [UInt32] = lower == 0x6B ? [0x212A] : lower == 0x73 ? [0x17F] : []
    return [lower, lower - 0x20] + nonASCIIVariants
  }

  /// The last scalar that has a case, in the Adlam script.
  private static let lastWithCase: UInt32 = 0x1E943

  private static let groups: [UInt32: [UInt32]] = {
    let cased = (0...lastWithCase).filter {
      Unicode.Scalar($0)?.properties.changesWhenCaseMapped == true
    }
    return Dictionary(grouping: cased, by: fold)
  }()

  private static func fold(_ value: UInt32) -> UInt32 {
    func singleScalar(_ text: String) -> Unicode.Scalar? {
      text.unicodeScalars.count == 1 ? text.unicodeScalars.first : nil
    }
    // The dotless i (U+0131) is a case variant of `I` only in Turkish, so it is not folded.
    guard let scalar = Unicode.Scalar(value), value != 0x131 else { return value }
    let upper = singleScalar(scalar.properties.uppercaseMapping) ?? scalar
    return (singleScalar(upper.properties.lowercaseMapping) ?? upper).value
  }
}
