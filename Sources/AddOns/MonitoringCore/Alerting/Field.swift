import Base
import JSON
import PromQL

/// A value within an object, with the path that leads to it, so that a mistake can name its place.
/// A field that is missing reads as an empty one.
struct Field {
  let path: String
  let value: JSONValue

  subscript(name: String) -> Field { Field(path: "\(path).\(name)", value: value[name] ?? .null) }

  var isSet: Bool { !value.isNull }
  var names: [String] { value.object?.members.map(\.name) ?? [] }

  /// In YAML `expr: 1` and `page: true` are no strings, but their author means them so.
  var text: String { value.string ?? (isSet ? value.text() : "") }
  var labels: Labels { Labels(names.map { ($0, self[$0].text) }) }

  var elements: [Field] {
    (value.array ?? []).enumerated().map { Field(path: "\(path)[\($0)]", value: $1) }
  }

  /// Reads a duration such as `1h30m`.
  func milliseconds(atLeast least: Int64 = 0) throws(Mistake) -> Int64? {
    guard !text.isEmpty else { return nil }
    guard let duration = Milliseconds.ofDuration(text) else {
      throw mistake("\(GoText.quoted(text)) is no duration; write one such as 30s, 5m or 1h30m")
    }
    guard duration >= least else { throw mistake("must be \(least / 1000)s or more") }
    return duration
  }

  /// Reads the text by a parser whose error is told at this place.
  func parsed<Value>(by parse: (String) throws -> Value) throws(Mistake) -> Value {
    do {
      return try parse(text)
    } catch {
      throw mistake("\(error)")
    }
  }

  /// Returns a duration, or nil if there is none or a wrong one, which is added to `mistakes`.
  func milliseconds(atLeast least: Int64 = 0, mistakes: inout [Mistake]) -> Int64? {
    do {
      return try milliseconds(atLeast: least)
    } catch {
      mistakes.append(error.causing("The default is used"))
      return nil
    }
  }

  /// Returns a mistake for each member that is not among the known ones.
  func unsupported(beside known: [String]) -> [Mistake] {
    names.filter { !known.contains($0) }.map {
      self[$0].mistake("is not supported; these are: \(known.joined(separator: ", "))")
    }
  }

  /// Tells the author that the members which are not among the known ones have no effect.
  func ignored(beside known: [String]) -> [Mistake] {
    unsupported(beside: known).map { $0.causing("The field is ignored") }
  }

  func mistake(_ reason: String) -> Mistake { Mistake(path: path, reason: reason) }
}

/// Says which field is wrong, and why.
public struct Mistake: Error, Equatable, Sendable, CustomStringConvertible {
  let path: String
  let reason: String

  public var description: String { "\(path): \(reason)" }

  /// Adds a sentence that says what the monitor does about the mistake.
  func causing(_ consequence: String) -> Mistake {
    Mistake(path: path, reason: "\(reason). \(consequence).")
  }
}
