import Base
import JSON

/// A mistake in a strategy, with the path of the field that has it.
struct StrategyError: Error, Hashable, CustomStringConvertible {
  let path: String
  let advice: String

  var description: String { "\(path): \(advice)" }
}

/// One field of a strategy that is being read. A field that is left out is null.
struct StrategyField {
  let value: JSONValue
  let path: String

  private static let elementsMax = 100
  private static let durationMax = Duration.seconds(30 * 86_400)

  var isGiven: Bool { !value.isNull }

  subscript(name: String) -> StrategyField {
    StrategyField(value: value[name] ?? .null, path: "\(path).\(name)")
  }

  func mistake(_ advice: String) -> StrategyError { StrategyError(path: path, advice: advice) }

  /// Throws for any other member, since a misspelled gate would let everything pass.
  func allow(_ names: [String], ignoring ignored: [String] = []) throws(StrategyError) {
    guard isGiven else { return }
    let known = names.joined(separator: ", ")
    guard let members = value.object?.members else { throw mistake("expected the fields \(known)") }
    if let other = members.first(where: { !(names + ignored).contains($0.name) }) {
      throw self[other.name].mistake("this field is not supported; there are \(known)")
    }
  }

  /// Returns the name of the only member, which must be one of these.
  func choice(among names: [String]) throws(StrategyError) -> String {
    try allow(names)
    guard let members = value.object?.members, members.count == 1 else {
      throw mistake("expected exactly one of \(names.joined(separator: ", "))")
    }
    return members[0].name
  }

  func elements() throws(StrategyError) -> [StrategyField] {
    guard isGiven else { return [] }
    guard let list = value.array, list.count <= Self.elementsMax else {
      throw mistake("expected a list of at most \(Self.elementsMax) entries")
    }
    return list.enumerated().map { StrategyField(value: $1, path: "\(path)[\($0)]") }
  }

  func text() throws(StrategyError) -> String {
    guard let text = value.string, !text.isEmpty else { throw mistake("expected a text") }
    return text
  }

  func truth(or fallback: Bool) throws(StrategyError) -> Bool {
    guard isGiven else { return fallback }
    guard let truth = value.bool else { throw mistake("expected true or false") }
    return truth
  }

  func number(in range: ClosedRange<Int>, or fallback: Int? = nil) throws(StrategyError) -> Int {
    guard let number = isGiven ? value.int : fallback, range.contains(number) else {
      throw mistake("expected a whole number from \(range.lowerBound) to \(range.upperBound)")
    }
    return number
  }

  /// A number without a unit counts seconds.
  func duration() throws(StrategyError) -> Duration? {
    guard isGiven else { return nil }
    let text = value.string ?? value.text()
    guard let time = Duration(goText: Int(text) == nil ? text : text + "s"),
      (.zero...Self.durationMax).contains(time)
    else { throw mistake("expected a time such as 30s, 5m or 2h, and at most 720h") }
    return time
  }
}

extension JSONValue {
  /// Only numbers of 32 bits count, so that no sum of them overflows.
  var int: Int? { int64.flatMap(Int32.init(exactly:)).map(Int.init) }
}
