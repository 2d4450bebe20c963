import JSON
import Objects

/// Validation helpers that are shared by several kinds.
extension Validator {
  /// Returns whether the list is short enough.
  @discardableResult
  mutating func validateCount(_ field: String?, _ count: Int, atMost limit: Int) -> Bool {
    if count <= limit { return true }
    report(.tooMany, field, value: String(count), "must have at most \(limit) items")
    return false
  }

  /// Checks a list whose elements have unique DNS labels as names.
  mutating func validateNamedList<View: ObjectView>(
    _ field: String, _ elements: [View], atMost limit: Int, _ body: (inout Validator, View) -> Void
  ) {
    guard validateCount(field, elements.count, atMost: limit) else { return }
    var names: Set<String> = []
    forEach(field, elements) { validator, element in
      let name = element.json["name"]?.string ?? ""
      validator.reportInvalid("name", name, NameSyntax.validateDNSLabel(name))
      body(&validator, element)
      if !names.insert(name).inserted { validator.reportDuplicate(nil, name) }
    }
  }

  mutating func requireName(_ field: String, _ name: String, _ syntax: (String) -> [String]) {
    if name.isEmpty { reportRequired(field) } else { reportInvalid(field, name, syntax(name)) }
  }

  mutating func requireStrings(_ fields: [String], of parent: JSONObject) {
    for field in fields where (parent[field]?.string ?? "").isEmpty { reportRequired(field) }
  }

  mutating func requireLists(_ fields: [String], of parent: JSONObject) {
    for field in fields where (parent[field]?.array ?? []).isEmpty { reportRequired(field) }
  }

  mutating func validateRange(_ range: ClosedRange<Int64>, _ field: String, of parent: JSONObject) {
    guard let number = parent[field]?.int64, !range.contains(number) else { return }
    reportInvalid(
      field, number, "must be between \(range.lowerBound) and \(range.upperBound), inclusive")
  }

  /// Checks a reference to an object by API group, kind and name.
  mutating func validateTypedReference(_ reference: JSONObject) {
    validateSubdomain("apiGroup", reference["apiGroup"]?.string)
    requireStrings(["kind", "name"], of: reference)
  }

  /// Runs `body` for the first of `fields` that is an object, and reports an error unless there is
  /// exactly one. `noun` names such a field in the errors.
  mutating func requireOneObject(
    of fields: [String], in parent: JSONObject, _ noun: String,
    _ body: (inout Validator, String, JSONObject) -> Void
  ) {
    var isFound = false
    for field in fields {
      guard let object = parent[field]?.object else { continue }
      if isFound {
        reportForbidden(field, "may not specify more than 1 \(noun)")
      } else {
        body(&self, field, object)
      }
      isFound = true
    }
    if !isFound { reportRequired(nil, "must specify a \(noun)") }
  }

  /// Returns the one field that is set. Reports an error unless exactly one is set.
  mutating func requireExactlyOne(of fields: [String], in parent: JSONObject) -> String? {
    let set = fields.filter { parent[$0]?.isNull == false }
    guard set.count != 1 else { return set[0] }
    let detail = "must have exactly one of " + fields.map { "`\($0)`" }.joined(separator: ", ")
    if set.isEmpty {
      reportRequired(nil, detail)
    } else {
      reportInvalid(nil, set.joined(separator: ", "), detail)
    }
    return nil
  }

  mutating func validateImmutableValue(
    _ field: String, of object: JSONObject, replacing old: JSONObject
  ) {
    guard object[field] != old[field] else { return }
    report(.invalid, field, value: object[field]?.text() ?? "null", "field is immutable")
  }

  static func isIdentifier(_ name: String) -> Bool {
    name.first?.isNumber == false
      && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
  }
}
