import Base
import JSON
import PromQL

/// Accessors for rules and routes, in which a missing field reads as empty.
extension JSONField {
  /// In YAML `expr: 1` and `page: true` are no strings, but their author means them so.
  var text: String { value.string ?? (isPresent ? value.text() : "") }
  var labels: Labels { Labels(names.map { ($0, self[$0].text) }) }

  /// Reads a duration such as `1h30m`.
  func milliseconds(atLeast least: Int64 = 0) throws(JSONFieldError) -> Int64? {
    guard !text.isEmpty else { return nil }
    guard let duration = Milliseconds.ofDuration(text) else {
      throw error(
        "\(GoText.quoted(text)) is not a valid duration; use a value such as 30s, 5m or 1h30m")
    }
    guard duration >= least else { throw error("must be at least \(least / 1000)s") }
    return duration
  }

  /// Reads the text by a parser whose error is told at this place.
  func parsed<Value>(by parse: (String) throws -> Value) throws(JSONFieldError) -> Value {
    do {
      return try parse(text)
    } catch {
      throw self.error("\(error)")
    }
  }

  /// Returns a duration, or nil if there is none or a wrong one, which is added to `errors`.
  func milliseconds(atLeast least: Int64 = 0, errors: inout [JSONFieldError]) -> Int64? {
    do {
      return try milliseconds(atLeast: least)
    } catch {
      errors.append(error.withConsequence("The default is used"))
      return nil
    }
  }

  /// Returns a mistake for each member that is not among the known ones.
  func unsupported(beside known: [String]) -> [JSONFieldError] {
    names.filter { !known.contains($0) }.map {
      self[$0].error("is not supported; supported fields: \(known.joined(separator: ", "))")
    }
  }

  /// Tells the author that the members which are not among the known ones have no effect.
  func ignored(beside known: [String]) -> [JSONFieldError] {
    unsupported(beside: known).map { $0.withConsequence("The field is ignored") }
  }
}

extension JSONFieldError {
  /// Adds a sentence that says what the monitor does about the mistake.
  func withConsequence(_ consequence: String) -> JSONFieldError {
    JSONFieldError(path: path, reason: "\(reason). \(consequence).")
  }
}
