import Base
import StoreServerCore

/// Reads etcd's `--auto-compaction-mode` and `--auto-compaction-retention`.
///
/// As in etcd, a bare number means hours or revisions, depending on the mode. Any other value is a
/// Go duration, and zero disables compaction. Unlike etcd, which would read `5m` as 300,000,000,000
/// revisions, this rejects a duration in mode `revision`, and negative values. Without a value,
/// etcd never compacts, and this compacts when space is low.
enum CompactionRetentionParser {
  static func parsePolicy(
    mode: String, retention text: String
  ) throws(ConfigurationError) -> AutoCompactionPolicy {
    switch mode {
    case "periodic": text.isEmpty ? .whenSpaceIsLow : try parsePeriodicPolicy(text)
    case "bounded":
      if !text.isEmpty, case .periodic(let retention) = try parsePeriodicPolicy(text) {
        .bounded(retention: retention)
      } else {
        .whenSpaceIsLow
      }
    case "revision": text.isEmpty ? .whenSpaceIsLow : try parseRevisionPolicy(text)
    case "": throw .compactionModeUndefined
    default: throw .unknownCompactionMode(mode)
    }
  }

  private static func parsePeriodicPolicy(_ text: String) throws(ConfigurationError)
    -> AutoCompactionPolicy
  {
    let hours = Int64(text).flatMap { $0 >= 0 ? "\($0)h" : nil }
    guard let retention = Duration(goText: hours ?? text) else {
      throw .compactionRetention(
        hours == nil ? durationParseError(in: text) : .invalidDuration(text))
    }
    guard retention >= .zero else { throw .compactionRetention(.negative(text)) }
    return retention == .zero ? .off : .periodic(retention: retention)
  }

  private static func parseRevisionPolicy(_ text: String) throws(ConfigurationError)
    -> AutoCompactionPolicy
  {
    guard let count = Int64(text), count >= 0 else {
      let isDuration = Duration(goText: text) != nil
      throw .compactionRetention(isDuration ? .notRevisions(text) : durationParseError(in: text))
    }
    return count == 0 ? .off : .revisions(count)
  }

  /// Returns the error that Go's time.ParseDuration reports for an invalid duration.
  private static func durationParseError(in text: String) -> ConfigurationError.RetentionError {
    var rest = Substring(text)
    if let first = rest.first, first == "-" || first == "+" { rest = rest.dropFirst() }
    while let first = rest.first, isDigit(first) || first == "." {
      let integerPart = rest.prefix(while: isDigit)
      rest = rest.dropFirst(integerPart.count)
      var fraction = Substring()
      if rest.first == "." {
        fraction = rest.dropFirst().prefix(while: isDigit)
        rest = rest.dropFirst(1 + fraction.count)
      }
      guard !integerPart.isEmpty || !fraction.isEmpty else { break }
      let unit = rest.prefix { !isDigit($0) && $0 != "." }
      if unit.isEmpty { return .missingUnit(text) }
      if Duration(goText: "1\(unit)") == nil { return .unknownUnit(String(unit), text) }
      rest = rest.dropFirst(unit.count)
    }
    return .invalidDuration(text)
  }

  private static func isDigit(_ character: Character) -> Bool {
    character.isASCII && character.isNumber
  }
}
