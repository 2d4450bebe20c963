import Base
import JSON

extension JSONField {
  private static let entriesMax = 100
  private static let durationMax = Duration.seconds(30 * 86_400)

  /// Returns the name of the object's only member, which must be one of `choices`.
  func onlyKey(among choices: [String]) throws(Failure) -> String {
    try rejectUnknownMembers(choices)
    if names.count == 1 { return names[0] }
    throw expectationError("exactly one of \(choices.joined(separator: ", "))")
  }

  func readEntries() throws(Failure) -> [Self] { try list(atMost: Self.entriesMax) }

  func readString() throws(Failure) -> String {
    try convertValue("a string") { $0 == "" ? nil : $0.string }
  }

  /// A number without a unit is in seconds.
  func readDuration() throws(Failure) -> Duration? {
    guard isPresent else { return nil }
    let text = value.string ?? value.text()
    guard let time = Duration(goText: Int(text) == nil ? text : text + "s"),
      (.zero...Self.durationMax).contains(time)
    else { throw expectationError("a duration of at most 720h, such as 30s, 5m or 2h") }
    return time
  }
}

extension JSONValue {
  /// The value if it fits in 32 bits, so that sums cannot overflow.
  var int: Int? { int64.flatMap(Int32.init(exactly:)).map(Int.init) }
}
