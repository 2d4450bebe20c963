public import JSON

extension JSONValue {
  public init(labels: Labels) {
    let members = labels.pairs.map { JSONObject.Member(name: $0.name, value: .string($0.value)) }
    self = .object(JSONObject(distinct: members))
  }
}
