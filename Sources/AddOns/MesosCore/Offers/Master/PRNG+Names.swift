import Base

extension PRNG {
  /// Returns a new DNS label that begins with the letters and digits of the text.
  mutating func uniqueDNSLabel(after text: String) -> String {
    let words = text.lowercased().prefix(40).split { !$0.isASCII || !($0.isLetter || $0.isNumber) }
    return (words.map(String.init) + [Hex.zeroPadded(next())]).joined(separator: "-")
  }
}
