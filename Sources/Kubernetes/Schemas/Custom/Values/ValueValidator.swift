import Base
import CEL
import JSON
import Objects
import Regex

/// Validates values against OpenAPI keywords, with the messages of kube-openapi's validator.
struct ValueValidator {
  /// The collected errors. Their paths are relative to the checked value, as in the messages.
  private var findings = FieldErrorCollector()
  /// The remaining work for all values, in pattern instructions or value bytes. It is limited
  /// because patterns and `anyOf` or `oneOf` cost the schema's size times the value's size.
  private var budget = 50_000_000
  private static let stepsPerValue = 16
  private static let stepsPerError = 128

  /// Returns the errors of the value at the path `base`. Errors in parts that are unchanged from
  /// `old` are omitted, which Kubernetes calls ratcheting.
  mutating func errors(
    in value: JSONValue, replacing old: JSONValue?, _ node: SchemaNode, at base: String = ""
  ) -> [FieldError] {
    findings = FieldErrorCollector()
    checkValue(value, old, node)
    if budget < 0 {
      let detail = "validation is too expensive; make the value smaller or its schema simpler"
      findings.errors = [FieldError(path: "", type: .tooLong, detail: detail)]
    }
    return findings.errors.map { error in
      var error = error
      error.path = FieldPath.joined(base, error.path)
      if error.path.isEmpty { error.path = FieldPath.rootText }
      return error
    }
  }

  private mutating func checkValue(_ value: JSONValue, _ old: JSONValue?, _ node: SchemaNode) {
    budget -= Self.stepsPerValue
    guard budget >= 0 else { return }
    let errorCount = findings.errors.count
    checkType(of: value, node)
    if let constraints = node.constraints, !value.isNull { check(value, against: constraints) }
    switch value {
    case .null, .bool, .number, .string: break
    case .array(let items): checkItems(items, old, node)
    case .object(let object): checkProperties(object, old, node)
    }
    if findings.errors.count > errorCount, value == old {
      findings.errors.removeSubrange(errorCount...)
    }
  }

  private mutating func checkItems(_ items: [JSONValue], _ old: JSONValue?, _ node: SchemaNode) {
    guard let schema = node.items else { return }
    let counterparts = ListItemIdentity.correspondingOldItems(of: items, in: old, node)
    for (index, item) in items.enumerated() where budget >= 0 {
      findings.path.push(.index(index))
      checkValue(item, counterparts?[index], schema)
      findings.path.pop()
    }
  }

  private mutating func checkProperties(_ object: JSONObject, _ old: JSONValue?, _ node: SchemaNode)
  {
    budget -= Self.stepsPerValue * (object.count + node.required.count)
    for member in object.members where budget >= 0 {
      // Skip an unchanged top-level field. Ratcheting would drop its errors anyway, and a stored
      // value may be too expensive to validate.
      if node.isRoot, member.value == old?[member.name] { continue }
      if let schema = node.properties[member.name] ?? node.entries {
        findings.path.push(.field(member.name))
        checkValue(member.value, old?[member.name], schema)
        findings.path.pop()
      } else if node.allowsEntries == false {
        findings.reportInvalid(
          "", member.name,
          "\(findings.path.textAppending(member.name)) in body is a forbidden property")
      }
    }
    for name in node.required where object[name] == nil { findings.report(.required, name) }
  }

  private mutating func checkType(of value: JSONValue, _ node: SchemaNode) {
    let found: SchemaNode.JSONType? =
      switch value {
      case .null: nil
      case .bool: .boolean
      case .string: .string
      case .array: .array
      case .object: .object
      case .number(let number): number.exactInteger == nil ? .number : .integer
      }
    if found == nil, node.isNullable { return }
    if node.isIntOrString {
      if found != .integer, found != .string { reportWrongType("integer,string", found?.rawValue) }
    } else if let type = node.type, type != found, (type, found) != (.number, .integer) {
      reportWrongType(type.rawValue, found?.rawValue)
    }
  }

  private mutating func reportWrongType(_ expected: String, _ found: String?) {
    let found = GoStringFormatting.quoted(found ?? "null")
    reportViolation(.typeInvalid, found, "must be of type \(expected): \(found)")
  }

  private mutating func reportViolation(
    _ type: FieldError.ErrorType, _ value: String, _ requirement: String
  ) {
    guard findings.errors.count < FieldErrorCollector.errorsMax else { return }
    findings.report(type, value: value, "\(findings.path.text) in body \(requirement)")
  }

  // MARK: - Constraints

  private mutating func check(_ value: JSONValue, against constraints: ValueConstraints) {
    checkBranches(of: value, constraints)
    switch value {
    case .null, .bool: break
    case .string(let text):
      budget -= text.utf8.count
      checkString(text, constraints)
    case .number(let number): checkNumber(number, constraints)
    case .array(let items): checkCount(items.count, of: "items", constraints.items)
    case .object(let object): checkCount(object.count, of: "properties", constraints.members)
    }
    guard let choices = constraints.choices else { return }
    budget -= JSONSize(of: value).bytes
    if !choices.normalized.contains(value.withNormalizedInteger),
      findings.errors.count < FieldErrorCollector.errorsMax
    {
      findings.reportUnsupported("", value, choices.written.map { $0.string ?? $0.text() })
    }
  }

  private mutating func checkCount(_ count: Int, of parts: String, _ bounds: ValueConstraints.Count)
  {
    if let minimum = bounds.least, count < minimum {
      reportViolation(.invalid, "\(count)", "should have at least \(minimum) \(parts)")
    }
    if let maximum = bounds.most, count > maximum {
      findings.report(.tooMany, value: "\(count)", "must have at most \(maximum) items")
    }
  }

  private mutating func checkString(_ text: String, _ constraints: ValueConstraints) {
    // The length counts characters, although Kubernetes' message refers to bytes.
    if let maximum = constraints.length.most, text.utf8.count > maximum,
      text.unicodeScalars.count > maximum
    {
      findings.report(.tooLong, "", "may not be more than \(maximum) bytes")
    } else if let minimum = constraints.length.least, text.unicodeScalars.count < minimum {
      reportViolation(
        .invalid, GoStringFormatting.quoted(text), "should be at least \(minimum) chars long")
    } else if let (source, compiled) = constraints.pattern {
      switch compiled.value {
      case .success(let pattern):
        guard !pattern.matches(in: Bytes(text), budget: &budget) else { break }
        reportViolation(.invalid, GoStringFormatting.quoted(text), "should match '\(source)'")
      case .failure(let error):
        reportViolation(
          .invalid, GoStringFormatting.quoted(text),
          "should match '\(source), but pattern is invalid: \(error)'")
      }
    }
    if let format = constraints.format, !format.checked.accepts(text) {
      reportWrongType(format.name, text)
    }
  }

  private mutating func checkNumber(_ number: JSONNumber, _ constraints: ValueConstraints) {
    if let factor = constraints.multipleOf, !number.isMultiple(of: factor) {
      reportViolation(.invalid, number.text, "should be a multiple of \(factor.text)")
    }
    if let (minimum, isExclusive) = constraints.minimum,
      isExclusive ? !minimum.isLess(than: number) : number.isLess(than: minimum)
    {
      let relation = isExclusive ? "greater than" : "greater than or equal to"
      reportViolation(.invalid, number.text, "should be \(relation) \(minimum.text)")
    }
    if let (maximum, isExclusive) = constraints.maximum,
      isExclusive ? !number.isLess(than: maximum) : maximum.isLess(than: number)
    {
      let relation = isExclusive ? "less than" : "less than or equal to"
      reportViolation(.invalid, number.text, "should be \(relation) \(maximum.text)")
    }
  }

  // MARK: - Branches

  private mutating func checkBranches(of value: JSONValue, _ constraints: ValueConstraints) {
    if !constraints.anyOf.isEmpty {
      let outcomes = constraints.anyOf.map { errors(of: value, in: $0) }
      if !outcomes.contains([]) {
        reportBranchFailure(
          "must validate at least one schema (anyOf)", closestBranchErrors(outcomes))
      }
    }
    if !constraints.oneOf.isEmpty {
      let outcomes = constraints.oneOf.map { errors(of: value, in: $0) }
      let count = outcomes.count(where: \.isEmpty)
      let found = count == 0 ? "none valid" : "\(count) valid alternatives"
      if count != 1 {
        reportBranchFailure(
          "must validate one and only one schema (oneOf). Found \(found)",
          closestBranchErrors(outcomes))
      }
    }
    let outcomes = constraints.allOf.map { errors(of: value, in: $0) }
    if !outcomes.allSatisfy(\.isEmpty) {
      let suffix = outcomes.contains([]) ? "" : ". None validated"
      reportBranchFailure(
        "must validate all the schemas (allOf)" + suffix, outcomes.flatMap(\.self))
    }
    if let not = constraints.not, errors(of: value, in: not).isEmpty {
      reportBranchFailure("must not validate the schema (not)", [])
    }
  }

  private mutating func errors(of value: JSONValue, in branch: SchemaNode) -> [FieldError] {
    let outer = findings.errors
    findings.errors = []
    defer { findings.errors = outer }
    checkValue(value, nil, branch)
    for error in findings.errors {
      budget -= Self.stepsPerError + error.path.utf8.count + error.detail.utf8.count
    }
    return findings.errors
  }

  /// Returns the errors of the branch that matches best. As in Kubernetes, a branch that fails only
  /// in a nested choice, such as between two formats, is a better match than one that is ruled out.
  private func closestBranchErrors(_ outcomes: [[FieldError]]) -> [FieldError] {
    func mismatchScore(_ errors: [FieldError]) -> Int {
      errors.firstIndex { $0.path.isEmpty }.map { $0 + 1 } ?? errors.count
    }
    return outcomes.min { mismatchScore($0) < mismatchScore($1) } ?? []
  }

  /// Reports a failed `allOf`, `anyOf`, `oneOf` or `not`. As in Kubernetes, the path is in the
  /// error's message, not in its field.
  private mutating func reportBranchFailure(_ requirement: String, _ causes: [FieldError]) {
    guard findings.errors.count < FieldErrorCollector.errorsMax else { return }
    let detail = "\(GoStringFormatting.quoted(findings.path.text)) \(requirement)"
    let errors = [FieldError(path: "", type: .invalid, value: "\"\"", detail: detail)] + causes
    findings.errors += errors.prefix(FieldErrorCollector.errorsMax - findings.errors.count)
  }
}

extension JSONNumber {
  /// Compares by value. Two integers are compared exactly, which doubles cannot do for large ones.
  func isLess(than other: JSONNumber) -> Bool {
    if let left = int64, let right = other.int64 { return left < right }
    return (Double(text) ?? .nan) < (Double(other.text) ?? .nan)
  }

  fileprivate func isMultiple(of factor: JSONNumber) -> Bool {
    if let exactInteger, let factor = factor.exactInteger {
      return exactInteger.isMultiple(of: factor)
    }
    // 0.3 is a multiple of 0.1, although the quotient of the two doubles is not quite 3.
    let quotient = (double ?? .nan) / (factor.double ?? .nan)
    return (quotient - quotient.rounded()).magnitude <= quotient.magnitude * 1e-9
  }
}
