public import JSON

/// A view of a map of strings, such as labels, annotations or a ConfigMap's data.
public struct StringMap: ObjectView {
  public var json: JSONObject

  public init(_ json: JSONObject) { self.json = json }

  /// Creates a map that is sorted by name.
  public init(_ dictionary: [String: String]) {
    json = JSONObject()
    merge(dictionary)
  }

  public subscript(name: String) -> String? {
    get { json[optionalString: name] }
    set { json[optionalString: name] = newValue }
  }

  /// The entries in their stored order.
  public var entries: [(name: String, value: String)] {
    json.members.compactMap { member in member.value.string.map { (member.name, $0) } }
  }

  public var dictionary: [String: String] { json.strings }

  /// Sets the entries of `dictionary`. New ones are appended in the order of their names.
  public mutating func merge(_ dictionary: [String: String]) {
    for (name, value) in dictionary.sorted(by: { $0.key < $1.key }) { self[name] = value }
  }
}
