import Base
import JSON
import KubeClientCore

/// Shorthands for building JSON. A missing value becomes null, which `canonical` omits.
extension JSONValue {
  static func double(_ number: Double) -> JSONValue {
    if let exact = Int(exactly: number) { return .integer(exact) }
    return JSONNumber(number).map(JSONValue.number) ?? .null
  }

  static func marathonTimestamp(_ time: WallTime?) -> JSONValue {
    .optionalString(time?.marathonText)
  }

  /// Returns the object with these members replaced. A null removes a member.
  func replacing(_ members: JSONValue) -> JSONValue {
    guard var object else { return self }
    for member in members.object?.members ?? [] {
      object[member.name] = member.value.isNull ? .none : .some(member.value)
    }
    return .object(object)
  }

  /// The canonical form, which has no null members and is unchanged by a round trip through the
  /// store.
  var canonical: JSONValue {
    switch self {
    case .null, .bool, .string: return self
    case .number(let number): return number.double.map(JSONValue.double) ?? self
    case .array(let elements): return .array(elements.map(\.canonical))
    case .object(let object):
      let members = object.members.filter { !$0.value.isNull }.sorted { $0.name < $1.name }
      return .object(
        JSONObject(distinct: members.map { .init(name: $0.name, value: $0.value.canonical) }))
    }
  }
}

extension WallTime {
  /// The time in Marathon's format, with milliseconds. Marathon also uses it for versions.
  var marathonText: String { rfc3339Micro.dropLast(4) + "Z" }
}
