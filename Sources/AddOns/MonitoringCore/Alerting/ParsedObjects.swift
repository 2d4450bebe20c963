import JSON

/// The objects of one kind, each parsed and complained of only when its `spec` has changed.
struct ParsedObjects<Value> {
  private var entries: [String: (origin: Origin, spec: JSONValue?, value: Value)] = [:]

  /// These are sorted by their objects' namespaces and names.
  var values: [Value] { entries.valuesByKey.map(\.value) }

  /// Takes the whole collection as it is now.
  mutating func update(
    _ objects: [JSONValue], by parse: (JSONValue, inout [JSONFieldError]) -> Value
  )
    -> (changed: [Value], complaints: [AlertingWarning])
  {
    let before = entries
    var (changed, warnings) = ([Value](), [AlertingWarning]())
    entries = [:]
    for object in objects {
      let origin = Origin(object)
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
      // The last ones are kept, since the mistake that silences a whole configuration comes last.
      warnings += errors.suffix(AlertingWarning.countMax).map {
        AlertingWarning(origin: origin, reason: .invalid, message: "\($0)")
      }
    }
    return (changed, warnings)
  }
}
