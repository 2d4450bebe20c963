import JSON

/// A reader for a part of a Mesos message in JSON.
typealias MessageField = JSONReader<SchedulerCallError>

extension SchedulerCallError: JSONReaderError {
  init(path: String, expected: String) { self.init("\(path) must be \(expected)") }
}

extension MessageField {
  /// Whether the field has a non-empty value. Many clients send the empty value for unused fields.
  var isSet: Bool { !Self.emptyValues.contains(value) }

  private static let emptyValues: [JSONValue] = [.null, false, "", [], [:], ["value": ""]]

  func error(_ message: String) -> SchedulerCallError { SchedulerCallError("\(path) \(message)") }

  func readName() throws(SchedulerCallError) -> String {
    guard let text = value.string, (1...OfferLimits.nameBytesMax).contains(text.utf8.count) else {
      throw expectationError("a string of 1 to \(OfferLimits.nameBytesMax) bytes")
    }
    return text
  }

  /// Reads an identifier, which Mesos writes as `{"value": "..."}`.
  func readID() throws(SchedulerCallError) -> String { try self["value"].readName() }

  /// Reads a non-negative number. Protobuf's JSON mapping allows it to be written as a string.
  func readNumber() throws(SchedulerCallError) -> Double {
    guard let number = Double(value.string ?? value.text()), number.isFinite, number >= 0 else {
      throw expectationError("a non-negative number")
    }
    return number
  }

  /// Reads a duration, and rounds it up to seconds.
  func readSeconds(default fallback: Int64) throws(SchedulerCallError) -> Int64 {
    guard isSet else { return fallback }
    return Int64(min(try readNumber(), Double(OfferLimits.secondsMax)).rounded(.up))
  }

  /// Reads a repeated field, which is empty if it is not set.
  func readRepeated() throws(SchedulerCallError) -> [Self] { isSet ? try list() : [] }
}

extension JSONValue {
  static func mesosID(_ text: String) -> JSONValue { ["value": .string(text)] }

  static func ratio(_ amount: Int64, per unit: Int64) -> JSONValue {
    JSONNumber(Double(amount) / Double(unit)).map { .number($0) } ?? .null
  }

  var withoutNulls: JSONValue { JSONMergePatch.apply(self, to: [:]) }
}
