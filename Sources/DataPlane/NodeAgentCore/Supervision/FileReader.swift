import Base
import JSON

/// Reads the members of one object of a file.
struct FileReader {
  private let value: JSONValue

  init(_ bytes: Bytes, format: String) throws(PodFileError) {
    do {
      value = try JSONValue(parsing: bytes)
    } catch {
      throw .notJSON("\(error)")
    }
    guard value["format"]?.string == format else { throw .otherFormat(expected: format) }
  }

  private init(_ value: JSONValue) {
    self.value = value
  }

  func has(_ name: String) -> Bool { value[name] != nil }

  func text(_ name: String) throws(PodFileError) -> String {
    guard let text = value[name]?.string else { throw .invalid(field: name) }
    return text
  }

  func flag(_ name: String) throws(PodFileError) -> Bool {
    guard let flag = value[name]?.bool else { throw .invalid(field: name) }
    return flag
  }

  func number(_ name: String, from least: Int64 = .min) throws(PodFileError) -> Int64 {
    guard let number = value[name]?.int64, number >= least else { throw .invalid(field: name) }
    return number
  }

  /// A number that is reckoned with: far from where that would overflow, also in nanoseconds.
  func count(_ name: String, from least: Int64 = 0) throws(PodFileError) -> Int64 {
    let number = try number(name, from: least)
    guard number <= Self.countMax else { throw .invalid(field: name) }
    return number
  }

  private static let countMax: Int64 = 1 << 41

  func exactly<Value: BinaryInteger>(_: Value.Type, _ name: String) throws(PodFileError) -> Value {
    guard let value = Value(exactly: try number(name)) else { throw .invalid(field: name) }
    return value
  }

  func graceSeconds(_ name: String) throws(PodFileError) -> Int {
    min(Int(try count(name)), DisruptionTerms.graceSecondsLimit)
  }

  func time(_ name: String) throws(PodFileError) -> WallTime {
    WallTime(milliseconds: try number(name))
  }

  func list(_ name: String) throws(PodFileError) -> [JSONValue] {
    guard let elements = value[name]?.array else { throw .invalid(field: name) }
    return elements
  }

  func texts(_ name: String) throws(PodFileError) -> [String] {
    try list(name).map { element throws(PodFileError) in
      guard let text = element.string else { throw .invalid(field: name) }
      return text
    }
  }

  /// One of the words that an enumeration is spelled with.
  func word<Word: RawRepresentable<String>>(_ name: String) throws(PodFileError) -> Word {
    guard let word = Word(rawValue: try text(name)) else { throw .invalid(field: name) }
    return word
  }

  func readers(_ name: String) throws(PodFileError) -> [FileReader] {
    try list(name).map { FileReader($0) }
  }

  /// An object that must be there.
  func part(_ name: String) throws(PodFileError) -> FileReader {
    guard let part = reader(name) else { throw .invalid(field: name) }
    return part
  }

  func reader(_ name: String) -> FileReader? {
    value[name].map { FileReader($0) }
  }
}
