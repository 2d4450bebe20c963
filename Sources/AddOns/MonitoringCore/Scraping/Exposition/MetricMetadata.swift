/// A metric's metadata from the comments `# TYPE`, `# HELP` and `# UNIT`.
public struct MetricMetadata: Equatable, Sendable {
  public var type = "unknown"
  public var help = ""
  public var unit = ""

  /// Returns the metadata in the comments, by metric name. Other comments are ignored.
  static func parseAll(in comments: [ArraySlice<UInt8>]) -> [String: MetricMetadata] {
    var found: [String: MetricMetadata] = [:]
    for comment in comments {
      let line = comment.last?.isBlank == true ? comment.dropLast() : comment
      let words = line.split(maxSplits: 3, whereSeparator: \.isBlank).compactMap(
        String.init(escaped:))
      guard words.count == 4 else { continue }
      let (metric, text) = (words[2], words[3])
      switch words[1] {
      case "TYPE": found[metric, default: .init()].type = text == "untyped" ? "unknown" : text
      case "HELP": found[metric, default: .init()].help = text
      case "UNIT": found[metric, default: .init()].unit = text
      default: continue
      }
    }
    return found
  }
}
