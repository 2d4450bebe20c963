import Base
import JSON

/// A field of a user's JSON, which records validation errors as it is read.
///
/// An invalid value reads as missing, so that one response lists all errors. `throwIfInvalid` also
/// rejects every member that was not read, so no field is dropped silently.
final class MarathonField {
  let path: String
  /// The value, or null if the field is missing.
  let value: JSONValue
  private var children: [String: MarathonField] = [:]
  private var violation: String?

  init(_ value: JSONValue, at path: String = "") {
    self.value = value
    self.path = path
  }

  var isGiven: Bool { !value.isNull }

  subscript(name: String) -> MarathonField {
    _ = rejectIfWrongType(value.object, "an object")
    return child(name, value[name] ?? .null, at: "\(path)/\(name)")
  }

  var elements: [MarathonField] {
    (rejectIfWrongType(value.array, "an array") ?? []).enumerated().map {
      child("\($0)", $1, at: "\(path)(\($0))")
    }
  }

  var members: [(name: String, field: MarathonField)] {
    (rejectIfWrongType(value.object, "an object")?.members ?? []).map { ($0.name, self[$0.name]) }
  }

  var required: MarathonField {
    if !isGiven || value == "" { reject("is required") }
    return self
  }

  var text: String? { rejectIfWrongType(value.string, "a string") }
  var texts: [String] { elements.compactMap(\.text) }
  var boolean: Bool? { rejectIfWrongType(value.bool, "true or false") }

  func integer(_ range: ClosedRange<Int>) -> Int? {
    let number = value.int64.flatMap { range.contains(Int($0)) ? Int($0) : nil }
    return rejectIfWrongType(number, "an integer from \(range.lowerBound) to \(range.upperBound)")
  }

  func double(upTo maximum: Int) -> Double? {
    var found: Double?
    if case .number(let number) = value, let real = number.double, real >= 0,
      real <= Double(maximum)
    {
      found = real
    }
    return rejectIfWrongType(found, "a number from 0 to \(maximum)")
  }

  /// The value in seconds, at most one year.
  var seconds: Int? { integer(0...31_536_000) }

  @discardableResult func readChoice(_ words: String...) -> String? {
    rejectIfWrongType(words.first { $0 == value.string }, words.joined(separator: " or "))
  }

  /// Accepts these members, which are stored and returned but have no effect.
  func allowIgnoredMembers(_ names: String...) {
    for name in names { _ = self[name] }
  }

  func reject(_ reason: String) { violation = violation ?? reason }

  /// Rejects the field unless it is empty, as it is in definitions exported from Marathon.
  func rejectUnlessEmpty(_ advice: String) {
    let empty: [JSONValue] = [.null, false, 0, "", [], [:]]
    if !empty.contains(value) { reject("is not supported: \(advice)") }
  }

  func throwIfInvalid() throws(MarathonError) {
    let found = violations.prefix(MarathonLimits.invalidFieldsMax)
    guard found.isEmpty else { throw MarathonError(invalid: Array(found)) }
  }

  private var violations: [(path: String, reason: String)] {
    if let violation { return [(path.isEmpty ? "/" : path, violation)] }
    guard !children.isEmpty else { return [] }
    let known = children.keys.sorted()
    let unknown = (value.object?.members ?? []).map(\.name).filter { children[$0] == nil }
    return known.flatMap { children[$0]?.violations ?? [] }
      + unknown.prefix(MarathonLimits.invalidFieldsMax).map { name in
        let guess = SpellingSuggester.nearest(to: String(name.prefix(50)), among: known)
        let hint = guess.map { ": did you mean \($0)?" } ?? ""
        return ("\(path)/\(name)", "is not supported" + hint)
      }
  }

  private func child(_ key: String, _ value: JSONValue, at path: String) -> MarathonField {
    let child = children[key] ?? MarathonField(value, at: path)
    children[key] = child
    return child
  }

  private func rejectIfWrongType<Value>(_ found: Value?, _ expected: @autoclosure () -> String)
    -> Value?
  {
    if isGiven, found == nil { reject("must be \(expected())") }
    return found
  }
}
