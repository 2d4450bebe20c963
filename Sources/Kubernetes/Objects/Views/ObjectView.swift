public import JSON

/// Typed access to the fields of an API object or a part of one: `CoreV1.Pod(json).spec.nodeName`.
///
/// A view holds only the JSON, so writing a field keeps all others, including unknown ones. Fields
/// have the types that they have in Go. One that is absent or has the wrong type reads as nil if
/// it is a pointer there, and otherwise as zero or empty. `schema/views.txt` lists the types.
public protocol ObjectView: Equatable, Sendable {
  var json: JSONObject { get set }
  init(_ json: JSONObject)
}

extension ObjectView {
  public init(_ object: StoredObject) { self.init(object.json) }

  /// Wraps a JSON value. Any value but an object reads as an empty object.
  public init(value: JSONValue?) { self.init(value?.object ?? JSONObject()) }

  public init(_ build: (inout Self) -> Void) {
    self.init(JSONObject())
    build(&self)
  }

  public static var empty: Self { Self(JSONObject()) }

  public var isEmpty: Bool { json.isEmpty }

  public var value: JSONValue { .object(json) }

  public static func == (left: Self, right: Self) -> Bool { left.json == right.json }
}
