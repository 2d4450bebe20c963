import JSON

/// The conditions of a status as raw JSON, so that tests check the stored form without typed views.
struct RawConditions {
  let list: [JSONValue]

  init(_ status: JSONValue?) { list = status?["conditions"]?.array ?? [] }

  subscript(type: String) -> JSONValue? { list.first { $0["type"]?.string == type } }

  func isTrue(_ type: String) -> Bool { self[type]?["status"] == "True" }
}
