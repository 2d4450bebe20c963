import Base

extension PRNG {
  /// Returns a new DNS label that consists of the letters and digits of `text` and a random suffix.
  mutating func uniqueDNSLabel(after text: String) -> String {
    let words = text.lowercased().prefix(40).split { !$0.isASCII || !($0.isLetter || $0.isNumber) }
    return (words.map(String.init) + [Hex.zeroPadded(next())]).joined(separator: "-")
  }
}
