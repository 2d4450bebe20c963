import Base
public import JSON
import Objects

/// The path of a field as a sequence of member names, such as `.spec.replicas`.
public struct MemberPath: Hashable, Sendable {
  public let text: String
  private let names: [String]

  /// Parses a path such as `.spec.replicas`. The leading dot is optional.
  public init(_ text: String) {
    self.text = text
    names = text.split(byte: ".").map(String.init)
  }

  public func value(in object: JSONObject) -> JSONValue? {
    names.reduce(JSONValue?.some(.object(object))) { $0?[$1] }
  }

  /// Sets the field, and creates any missing parent objects.
  public func set(_ value: JSONValue, in object: inout JSONObject) {
    Self.set(value, at: names.prefix(Self.depthMax), in: &object)
  }

  /// The maximum depth at which a field is set. The parsers do not accept deeper objects.
  private static let depthMax = 256

  private static func set(
    _ value: JSONValue, at names: ArraySlice<String>, in object: inout JSONObject
  ) {
    guard let first = names.first else { return }
    guard names.count > 1 else { return object[first] = value }
    object.editMember(first) { set(value, at: names.dropFirst(), in: &$0) }
  }
}
