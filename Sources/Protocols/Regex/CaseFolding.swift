/// Tells which scalars differ only by their case: Unicode's simple case folding.
enum CaseFolding {
  /// Returns all such scalars, this one among them.
  static func variants(of scalar: UInt32) -> [UInt32] {
    guard scalar >= 128 else { return asciiVariants(of: scalar) }
    return groups[fold(scalar)] ?? [scalar]
  }

  /// Most patterns meet nothing else, and so never pay for the table.
  private static func asciiVariants(of scalar: UInt32) -> [UInt32] {
    let lower = scalar | 0x20
    guard (0x61...0x7A).contains(lower) else { return [scalar] }
    // The Kelvin sign and the long s.
    let nonASCIIVariants: [UInt32] = lower == 0x6B ? [0x212A] : lower == 0x73 ? [0x17F] : []
    return [lower, lower - 0x20] + nonASCIIVariants
  }

  /// No scalar behind Adlam's has a case.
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
    // The dotless i is an I only in Turkish.
    guard let scalar = Unicode.Scalar(value), value != 0x131 else { return value }
    let upper = singleScalar(scalar.properties.uppercaseMapping) ?? scalar
    return (singleScalar(upper.properties.lowercaseMapping) ?? upper).value
  }
}
