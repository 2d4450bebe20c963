import JSON
import Objects

/// Converts quantities to their canonical form, so that equal amounts have equal text.
enum QuantityCanonicalizer {
  /// Canonicalizes every quantity in a map, rounded up to thousandths (SetDefaults_ResourceList).
  /// Returns whether any changed.
  static func canonicalize(_ amounts: inout JSONObject) -> Bool {
    var isChanged = false
    for member in amounts.members {
      guard let quantity = Quantity(json: member.value) else { continue }
      let text = quantity.roundedToMilli.description
      guard member.value.string != text else { continue }
      amounts[member.name] = .string(text)
      isChanged = true
    }
    return isChanged
  }

  /// Canonicalizes the member `name`, and returns whether that changed it.
  static func canonicalize(_ name: String, of parent: inout JSONObject) -> Bool {
    guard let value = parent[name], let quantity = Quantity(json: value),
      value.string != quantity.description
    else { return false }
    parent[name] = .string(quantity.description)
    return true
  }
}

extension ResourceList {
  /// Appends the entries of `defaults` whose names are not in this list, and returns those names.
  @discardableResult mutating func addMissing(from defaults: ResourceList) -> [String] {
    let missing = defaults.json.members.filter { json[$0.name] == nil }
    for member in missing { json[member.name] = member.value }
    return missing.map(\.name)
  }
}
