import Base

/// The scalar ranges of the Unicode scripts, such as `Greek` and `Han` (UAX #24).
enum UnicodeScripts {
  static let ranges: [String: CharacterClass.Ranges] = {
    var ranges: [String: CharacterClass.Ranges] = [:]
    var name = ""
    for word in text.split(whereSeparator: \.isWhitespace) {
      let ends = word.split(byte: "-").compactMap { UInt32($0, radix: 16) }
      if ends.count == 2 {
        ranges[name, default: []].append(ends[0]...ends[1])
      } else {
        name = String(word)
      }
    }
    return ranges
  }()
}
