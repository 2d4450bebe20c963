/// The size of a value when it is written out. A value that shares its parts can be much larger
/// than the memory that it uses, so code that duplicates values measures them first.
public struct JSONSize: Hashable, Sendable {
  /// The approximate length of the compact text. An escape sequence counts as one character.
  public private(set) var bytes = 0
  /// The number of nested arrays and objects; 0 for a scalar.
  public private(set) var depth = 0

  public init(of value: JSONValue) { add(value, level: 1) }

  private mutating func add(_ value: JSONValue, level: Int) {
    switch value {
    case .null, .bool: bytes += 4
    case .number(let number): bytes += number.text.utf8.count
    case .string(let text): bytes += text.utf8.count + 2
    case .array(let elements):
      depth = max(depth, level)
      bytes += elements.count + 2
      for element in elements { add(element, level: level + 1) }
    case .object(let object):
      depth = max(depth, level)
      bytes += 2
      for member in object.members {
        bytes += member.name.utf8.count + 4
        add(member.value, level: level + 1)
      }
    }
  }
}
