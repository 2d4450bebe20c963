/// An error that a `JSONReader` can throw. Each format chooses its own type and wording.
public protocol JSONReaderError: Error {
  /// Creates the error for a value that is not the expected one, such as "a list".
  init(path: String, expected: String)

  init(missing path: String, expected: String)
}

extension JSONReaderError {
  /// By default, a missing member has the same error as an invalid value.
  public init(missing path: String, expected: String) { self.init(path: path, expected: expected) }
}

/// A typed view of a value in a document, whose errors name the value's path.
///
///     let name = try spec["name"].string()                              // required
///     let port = try spec["port"].ifPresent?.integer(in: 1...65_535)    // optional
///
/// A missing member is null, and a null list or mapping is empty. A format adds its own accessors
/// in an extension for its error type, using `convertValue`.
public struct JSONReader<Failure: JSONReaderError>: Sendable {
  public let value: JSONValue
  // The path is kept in parts, so that reading a member builds no string. Accessors are inlinable
  // because unspecialized calls read a pod four times slower.
  @usableFromInline var base: JSONReaderPath
  @usableFromInline var memberName: String?

  @inlinable public init(_ value: JSONValue?, path: String = "") {
    self.value = value ?? .null
    base = .text(path)
  }

  // MARK: - Navigation

  /// The location of the value, such as `spec.containers[0].name`.
  @inline(never)
  @inlinable public var path: String { fullPath.text }

  @inlinable var fullPath: JSONReaderPath { memberName.map { .member($0, of: base) } ?? base }

  @inlinable public var isPresent: Bool { !value.isNull }

  @inlinable public var ifPresent: Self? { isPresent ? self : nil }

  /// The member with this name. It is null if the value is not a mapping.
  @inlinable public subscript(name: String) -> Self {
    var member = Self(value[name])
    (member.base, member.memberName) = (fullPath, name)
    return member
  }

  /// The elements of a list. Any other value has none.
  @inlinable public var elements: [Self] {
    guard let list = value.array else { return [] }
    let path = path
    return list.enumerated().map { Self($1, path: "\(path)[\($0)]") }
  }

  /// The member names of a mapping, in order. Any other value has none.
  @inlinable public var names: [String] { value.object?.members.map(\.name) ?? [] }

  // MARK: - Typed access

  /// Returns the error for a value that is missing or does not match the description.
  @inline(never) public func expectationError(_ description: String) -> Failure {
    if memberName != nil, !isPresent { return Failure(missing: path, expected: description) }
    return Failure(path: path, expected: description)
  }

  /// Converts the value, and throws `expectationError(description)` if `convert` returns nil.
  @inlinable public func convertValue<Value>(
    _ description: @autoclosure () -> String, _ convert: (JSONValue) -> Value?
  ) throws(Failure) -> Value {
    guard let converted = convert(value) else { throw expectationError(description()) }
    return converted
  }

  @inlinable public func string() throws(Failure) -> String {
    try convertValue("a string", \.string)
  }

  @inlinable public func bool() throws(Failure) -> Bool {
    try convertValue("true or false", \.bool)
  }

  /// Reads an integer within the range, which must also fit in an `Int64`.
  @inlinable public func integer<Number: FixedWidthInteger>(
    in range: ClosedRange<Number> = Number.min...Number.max
  ) throws(Failure) -> Number {
    guard let wideValue = value.int64, let number = Number(exactly: wideValue),
      range.contains(number)
    else { throw expectationError("an integer from \(range.lowerBound) to \(range.upperBound)") }
    return number
  }

  /// Returns `elements`, and throws unless the value is null or a list within the limit.
  @inlinable public func list(atMost limit: Int = .max) throws(Failure) -> [Self] {
    if isPresent, try convertValue("a list", \.array).count > limit {
      throw expectationError("at most \(limit) items")
    }
    return elements
  }

  @inlinable public func strings() throws(Failure) -> [String] {
    try list().map { element throws(Failure) in try element.string() }
  }

  /// Returns `names`, and throws unless the value is null or a mapping.
  public func keys() throws(Failure) -> [String] {
    if isPresent, value.object == nil { throw expectationError("a mapping") }
    return names
  }
}

/// The location of a value, as a list of member names below a prefix.
@usableFromInline enum JSONReaderPath: Sendable {
  case text(String)
  indirect case member(String, of: JSONReaderPath)

  @usableFromInline var text: String {
    switch self {
    case .text(let text): text
    case .member(let name, .text("")): name
    case .member(let name, let parent): "\(parent.text).\(name)"
    }
  }
}
