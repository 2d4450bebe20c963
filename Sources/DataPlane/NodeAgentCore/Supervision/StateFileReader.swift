import Base
public import JSON

/// Returns the contents of a state file: one line of JSON, without the members that are nil.
func encodeStateFile(format: String, _ members: KeyValuePairs<String, JSONValue?>) -> Bytes {
  var object = JSONObject()
  object["format"] = .string(format)
  for (name, value) in members { object[name] = value }
  return Bytes(JSONValue.object(object).text() + "\n")
}

/// A reader for the node agent's own state files.
typealias StateFileReader = JSONReader<PodFileError>

extension PodFileError: JSONReaderError {
  public init(path: String, expected: String) { self = .invalid(field: path) }
}

extension StateFileReader {
  init(_ bytes: Bytes, format: String) throws(PodFileError) {
    let value = try JSONValue(parsing: bytes, orThrow: PodFileError.notJSON)
    guard value["format"]?.string == format else { throw .otherFormat(expected: format) }
    self.init(value)
  }

  /// Returns a member; nil if it is omitted. A null member is returned, so that reading it fails.
  func optionalMember(_ name: String) -> Self? { value[name].map { _ in self[name] } }

  func requirePresent() throws(PodFileError) -> Self {
    try convertValue("a value") { _ in ifPresent }
  }

  /// Reads a number that is small enough for arithmetic, even after conversion to nanoseconds.
  func readBoundedInteger(from minimum: Int64 = 0) throws(PodFileError) -> Int64 {
    try integer(in: minimum...(1 << 41))
  }

  func readGraceSeconds() throws(PodFileError) -> Int {
    min(Int(try readBoundedInteger()), EvictionTerminationSettings.graceSecondsLimit)
  }

  func readTime() throws(PodFileError) -> WallTime { WallTime(milliseconds: try integer()) }

  func readAccountIDs() throws(PodFileError) -> [UInt32] {
    try requirePresent().list().map { id throws(PodFileError) in try id.integer() }
  }

  func readEnumCase<Case: RawRepresentable<String>>() throws(PodFileError) -> Case {
    try convertValue("a known value") { $0.string.flatMap(Case.init(rawValue:)) }
  }
}
