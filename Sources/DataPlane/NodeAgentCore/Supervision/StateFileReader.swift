import Base
public import JSON

/// A reader for the node agent's own state files.
typealias StateFileReader = JSONReader<PodFileError>

extension PodFileError: JSONReaderError {
  public init(path: String, expected: String) { self = .invalid(field: path) }
}

extension StateFileReader {
  init(_ bytes: Bytes, format: String) throws(PodFileError) {
    let value: JSONValue
    do {
      value = try JSONValue(parsing: bytes)
    } catch {
      throw .notJSON("\(error)")
    }
    guard value["format"]?.string == format else { throw .otherFormat(expected: format) }
    self.init(value)
  }

  /// Returns a member, or nil if it is omitted. A member that is null is returned, so that reading
  /// its value fails.
  func optionalMember(_ name: String) -> Self? { value[name].map { _ in self[name] } }

  func requirePresent() throws(PodFileError) -> Self {
    try convertValue("a value") { _ in ifPresent }
  }

  /// Reads a number that is small enough for arithmetic, even after conversion to nanoseconds.
  func readBoundedInteger(from minimum: Int64 = 0) throws(PodFileError) -> Int64 {
    try integer(in: minimum...(1 << 41))
  }

  func readGraceSeconds() throws(PodFileError) -> Int {
    min(Int(try readBoundedInteger()), DisruptionSettings.graceSecondsLimit)
  }

  func readTime() throws(PodFileError) -> WallTime { WallTime(milliseconds: try integer()) }

  func readAccountIDs() throws(PodFileError) -> [UInt32] {
    try requirePresent().list().map { id throws(PodFileError) in try id.integer() }
  }

  func readEnumCase<Case: RawRepresentable<String>>() throws(PodFileError) -> Case {
    try convertValue("a known value") { $0.string.flatMap(Case.init(rawValue:)) }
  }
}
