/// Unicode's general categories by their short names, UAX #44 section 5.7.1.
enum GeneralCategory {
  /// Whether `\p{name}` names a category, or a group of categories by their first letter.
  static func exists(_ name: String) -> Bool {
    !name.isEmpty && names.values.contains { $0.hasPrefix(name) }
  }

  static func categoryOf(_ scalar: UInt32, is name: String) -> Bool {
    Unicode.Scalar(scalar).flatMap { names[$0.properties.generalCategory] }?.hasPrefix(name) == true
  }

  private static let names: [Unicode.GeneralCategory: String] = [
    .uppercaseLetter: "Lu", .lowercaseLetter: "Ll", .titlecaseLetter: "Lt", .modifierLetter: "Lm",
    .otherLetter: "Lo", .nonspacingMark: "Mn", .spacingMark: "Mc", .enclosingMark: "Me",
    .decimalNumber: "Nd", .letterNumber: "Nl", .otherNumber: "No", .connectorPunctuation: "Pc",
    .dashPunctuation: "Pd", .openPunctuation: "Ps", .closePunctuation: "Pe",
    .initialPunctuation: "Pi", .finalPunctuation: "Pf", .otherPunctuation: "Po", .mathSymbol: "Sm",
    .currencySymbol: "Sc", .modifierSymbol: "Sk", .otherSymbol: "So", .spaceSeparator: "Zs",
    .lineSeparator: "Zl", .paragraphSeparator: "Zp", .control: "Cc", .format: "Cf",
    .surrogate: "Cs", .privateUse: "Co",
  ]
}
