import Base
import JSON
import PromQL

extension JSONField {
  /// The value as a string. Other YAML scalars, as in `expr: 1` or `page: true`, are converted.
  var text: String { value.string ?? (isPresent ? value.text() : "") }
  var labels: Labels { Labels(names.map { ($0, self[$0].text) }) }

  func milliseconds(atLeast least: Int64 = 0) throws(JSONFieldError) -> Int64? {
    guard !text.isEmpty else { return nil }
    guard let duration = MillisecondParser.parseDuration(text) else {
      throw error(
        "\(GoStringFormatting.quoted(text)) is not a valid duration; use a value such as 30s, 5m or 1h30m"
      )
    }
    guard duration >= least else { throw error("must be at least \(least / 1000)s") }
    return duration
  }

  /// Parses the text, and reports a parser error at this field.
  func parsed<Value>(by parse: (String) throws -> Value) throws(JSONFieldError) -> Value {
    do { return try parse(text) } catch { throw self.error("\(error)") }
  }

  /// Returns a duration, or nil if it is missing or invalid. An invalid value is added to `errors`.
  func milliseconds(atLeast least: Int64 = 0, errors: inout [JSONFieldError]) -> Int64? {
    do {
      return try milliseconds(atLeast: least)
    } catch {
      errors.append(error.appendingExplanation("The default is used"))
      return nil
    }
  }

  func unsupportedMemberErrors(beside known: [String]) -> [JSONFieldError] {
    names.filter { !known.contains($0) }.map {
      self[$0].error("is not supported; supported fields: \(known.joined(separator: ", "))")
    }
  }

  /// Returns an error for each member that is not in `known`. Each message states that the member
  /// is ignored.
  func ignoredMemberErrors(beside known: [String]) -> [JSONFieldError] {
    unsupportedMemberErrors(beside: known).map { $0.appendingExplanation("The field is ignored") }
  }
}

extension JSONFieldError {
  /// Appends a sentence that describes how the monitor handles the error.
  func appendingExplanation(_ consequence: String) -> JSONFieldError {
    JSONFieldError(path: path, reason: "\(reason). \(consequence).")
  }
}
