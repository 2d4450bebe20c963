import JSON

/// The parsed objects of one kind. Each is parsed, and its errors are reported, only when its
/// `spec` has changed.
struct ParsedObjectCache<Value> {
  private var entries: [String: (origin: SourceObjectReference, spec: JSONValue?, value: Value)] =
    [:]

  /// The values, sorted by their objects' namespaces and names.
  var values: [Value] { entries.valuesByKey.map(\.value) }

  mutating func update(
    _ objects: [JSONValue], by parse: (JSONValue, inout [JSONFieldError]) -> Value
  ) -> (changed: [Value], warnings: [AlertingWarning]) {
    let before = exchange(&entries, with: [:])
    var (changed, warnings) = ([Value](), [AlertingWarning]())
    for object in objects {
      let origin = SourceObjectReference(object)
      if let known = before[origin.description], known.origin == origin,
        known.spec == object["spec"]
      {
        entries[origin.description] = known
        continue
      }
      var errors: [JSONFieldError] = []
      let value = parse(object, &errors)
      entries[origin.description] = (origin, object["spec"], value)
      changed.append(value)
      // Keep the last errors, because the error that disables an entire configuration comes last.
      warnings += errors.suffix(AlertingWarning.countMax).map {
        AlertingWarning(origin: origin, reason: .invalid, message: "\($0)")
      }
    }
    return (changed, warnings)
  }
}
