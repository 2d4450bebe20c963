public import JSON
import Objects

/// A reader that validates a part of a pod. Null counts as absent, as in Kubernetes.
///
/// Static pods bypass the API server's validation, so a field can have the wrong type. `CoreV1.Pod`
/// reads such a field as empty, whereas a reader throws an error with the field's path.
typealias PodReader = JSONReader<PodError>

extension PodError: JSONReaderError {
  public init(path: String, expected: String) { self = .invalid(field: path, expected: expected) }
}

extension ObjectView {
  init(_ reader: PodReader) { self.init(value: reader.value) }
}

extension CoreV1.Pod {
  var specReader: PodReader { PodReader(json["spec"], path: "spec") }
}

extension PodReader {
  func optionalText() throws(PodError) -> String? {
    try ifPresent?.convertValue("a string", Self.stringIfNoNUL)
  }

  func requiredText() throws(PodError) -> String {
    guard let text = try optionalText(), !text.isEmpty else { throw .missing(field: path) }
    return text
  }

  func textList() throws(PodError) -> [String] {
    let values = try ifPresent?.convertValue("a list of strings", \.array) ?? []
    return try values.indices.map { index throws(PodError) in
      guard let text = Self.stringIfNoNUL(values[index]) else {
        throw elements[index].expectationError("a string")
      }
      return text
    }
  }

  /// Reads a list of objects with a `name` and an optional `value`.
  func readNameValuePairs() throws(PodError) -> [EnvironmentVariable] {
    try list().map { pair throws(PodError) in
      EnvironmentVariable(try pair["name"].requiredText(), try pair["value"].optionalText() ?? "")
    }
  }

  private static func stringIfNoNUL(_ value: JSONValue) -> String? {
    value.string.flatMap { $0.utf8.contains(0) ? nil : $0 }
  }

  func nonNegativeInt() throws(PodError) -> Int? {
    try ifPresent?.convertValue("a non-negative integer") { value in
      value.int64.flatMap { (0...Int64(Int32.max)).contains($0) ? Int($0) : nil }
    }
  }

  /// Reads a 64-bit number of seconds, limited to 68 years so that deadlines cannot overflow.
  func readSeconds() throws(PodError) -> Int? {
    if let seconds = value.int64, seconds > Int32.max { return Int(Int32.max) }
    return try nonNegativeInt()
  }

  func readQuantity() throws(PodError) -> Quantity? {
    try ifPresent?.convertValue("a quantity such as 500m or 64Mi") { value in
      Quantity(json: value).flatMap { $0 > .zero ? $0 : nil }
    }
  }

  func readEnumCase<Case: RawRepresentable<String>>() throws(PodError) -> Case? {
    guard let text = try optionalText() else { return nil }
    if let enumCase = Case(rawValue: text) { return enumCase }
    throw expectationError(
      "a supported value, not \"\(text)\"; "
        + "run `kubectl explain` on this field to list the values")
  }

  var memberNames: [String] {
    (value.object?.members ?? []).filter { !$0.value.isNull }.map(\.name)
  }

  /// Returns the paths of the unknown members that are neither null nor an empty list.
  func unknownFieldPaths(excluding known: Set<String>) -> [String] {
    memberNames.filter { !known.contains($0) && value[$0] != [] }.map { self[$0].path }
  }
}
