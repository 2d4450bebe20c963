public import JSON

/// A view of quantities by resource name (core/v1 ResourceList).
public struct ResourceList: ObjectView {
  public var json: JSONObject

  public init(_ json: JSONObject) { self.json = json }

  public subscript(name: String) -> Quantity? {
    get { json[quantity: name] }
    set { json[quantity: name] = newValue }
  }

  /// The valid entries in their stored order.
  public var entries: [(name: String, quantity: Quantity)] {
    json.members.compactMap { member in Quantity(json: member.value).map { (member.name, $0) } }
  }
}
