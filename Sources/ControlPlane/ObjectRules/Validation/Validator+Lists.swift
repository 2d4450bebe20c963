import JSON
import Objects

/// Checks that several kinds share.
extension Validator {
  mutating func atMost(_ limit: Int, _ count: Int) {
    if count > limit { report(.tooMany, value: String(count), "must have at most \(limit) items") }
  }

  /// Returns whether the list is short enough.
  @discardableResult
  mutating func atMost(_ limit: Int, _ field: String, of parent: JSONObject) -> Bool {
    let count = parent[field]?.array?.count ?? 0
    within(field) { $0.atMost(limit, count) }
    return count <= limit
  }

  /// Checks a list whose elements have unique DNS labels as names.
  mutating func namedList(
    _ field: String, of parent: JSONObject, atMost limit: Int,
    _ body: (inout Validator, JSONObject) -> Void
  ) {
    guard atMost(limit, field, of: parent) else { return }
    var names: Set<String> = []
    each(field, of: parent) { validator, element, _ in
      let name = element["name"]?.string ?? ""
      validator.invalid("name", name, NameSyntax.validateLabel(name))
      body(&validator, element)
      if !names.insert(name).inserted { validator.duplicate(nil, name) }
    }
  }

  mutating func requiredLabel(_ name: String, _ field: String = "name") {
    if name.isEmpty {
      required(field)
    } else {
      invalid(field, name, NameSyntax.validateLabel(name))
    }
  }

  mutating func requiredTexts(_ fields: [String], of parent: JSONObject) {
    for field in fields where (parent[field]?.string ?? "").isEmpty { required(field) }
  }

  mutating func requiredLists(_ fields: [String], of parent: JSONObject) {
    for field in fields where (parent[field]?.array ?? []).isEmpty { required(field) }
  }

  mutating func inRange(_ range: ClosedRange<Int64>, _ field: String, of parent: JSONObject) {
    guard let number = parent[field]?.int64, !range.contains(number) else { return }
    invalid(field, number, "must be between \(range.lowerBound) and \(range.upperBound), inclusive")
  }

  /// Checks a reference to an object by API group, kind and name.
  mutating func typedReference(_ reference: JSONObject) {
    subdomain("apiGroup", of: reference)
    requiredTexts(["kind", "name"], of: reference)
  }

  /// Returns the one field that is set. Reports an error unless exactly one is set.
  mutating func exactlyOne(of fields: [String], in parent: JSONObject) -> String? {
    let set = fields.filter { parent[$0]?.isNull == false }
    guard set.count != 1 else { return set[0] }
    let detail = "must have exactly one of " + fields.map { "`\($0)`" }.joined(separator: ", ")
    if set.isEmpty {
      required(nil, detail)
    } else {
      invalid(nil, set.joined(separator: ", "), detail)
    }
    return nil
  }

  mutating func immutableValue(_ field: String, of object: JSONObject, replacing old: JSONObject) {
    guard object[field] != old[field] else { return }
    report(.invalid, field, value: object[field]?.text() ?? "null", "field is immutable")
  }

  static func isIdentifier(_ name: String) -> Bool {
    name.first?.isNumber == false
      && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
  }
}
