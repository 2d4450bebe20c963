import Base
import CEL
import JSON
import Objects

/// Validates resource.k8s.io/v1 ResourceSlice.
extension Validator {
  private static let nodeFields = ["nodeName", "nodeSelector", "allNodes"]

  mutating func validateResourceSlice(_ object: JSONObject) {
    let spec = ResourceV1.ResourceSlice(object).spec
    withFieldPath("spec") { validator in
      validator.validateDriverName("driver", spec.driver)
      validator.validatePoolName("pool.name", spec.pool.name)
      validator.validateNonnegative("pool.generation", spec.pool.generation)
      if spec.pool.resourceSliceCount <= 0 {
        validator.reportInvalid(
          "pool.resourceSliceCount", spec.pool.resourceSliceCount, "must be greater than zero")
      }
      validator.validateNodeSelection(
        of: spec.json, by: Self.nodeFields + ["perDeviceNodeSelection"])
      validator.validateNamedList("sharedCounters", spec.sharedCounters, atMost: 8) {
        $0.validateCounters($1.counters)
      }
      validator.validateNamedList("devices", spec.devices, atMost: 128) {
        $0.validateDevice($1, selectsNodes: spec.perDeviceNodeSelection == true)
      }
    }
  }

  mutating func validateResourceSliceUpdate(_ object: JSONObject, replacing old: JSONObject) {
    let (spec, before) = (ResourceV1.ResourceSlice(object).spec, ResourceV1.ResourceSlice(old).spec)
    withFieldPath("spec") { validator in
      for field in ["driver", "nodeName"] {
        validator.validateImmutable(field, of: spec.json, replacing: before.json)
      }
      validator.withFieldPath("pool") {
        $0.validateImmutable("name", of: spec.pool.json, replacing: before.pool.json)
      }
    }
  }

  mutating func validatePoolName(_ field: String, _ name: String) {
    guard !name.isEmpty else { return reportRequired(field) }
    if name.utf8.count > 253 { return report(.tooLong, field, "may not be more than 253 bytes") }
    for part in name.split(byte: "/", omittingEmptySubsequences: false).map(String.init) {
      reportInvalid(field, part, NameSyntax.validateSubdomain(part))
    }
  }

  /// Checks the name of an attribute or a capacity: an identifier, optionally after a domain.
  mutating func validateAttributeName(_ name: String, needsDomain: Bool = false) {
    let parts = name.split(byte: "/", omittingEmptySubsequences: false).map(String.init)
    guard parts.count == 2 || parts.count == 1 && !needsDomain, let id = parts.last else {
      return reportInvalid(nil, name, "must have the form DOMAIN/NAME")
    }
    if parts.count == 2 { validateDriverName(nil, parts[0]) }
    if id.utf8.count > 32 { report(.tooLong, nil, "may not be more than 32 bytes") }
    if !Self.isIdentifier(id) { reportInvalid(nil, id, "must be a C identifier") }
  }

  private mutating func validateNodeSelection(of json: JSONObject, by fields: [String]) {
    for field in fields where json[field] == false {
      report(.invalid, field, value: "false", "must be true or absent")
    }
    _ = requireExactlyOne(of: fields, in: JSONObject(json.members.filter { $0.value != false }))
    validateSubdomain("nodeName", json["nodeName"]?.string)
    withObjectIfPresent("nodeSelector", of: json) { validator, selector in
      validator.validateNodeSelector(.init(selector))
      guard let terms = selector["nodeSelectorTerms"], terms.array?.count ?? 0 > 1 else { return }
      validator.report(
        .invalid, "nodeSelectorTerms", value: terms.text(), "must have exactly one term")
    }
  }

  private mutating func validateDevice(_ device: ResourceV1.Device, selectsNodes: Bool) {
    let (attributes, capacity) = (device.attributes?.members ?? [], device.capacity?.members ?? [])
    if attributes.count + capacity.count > 32 {
      reportInvalid(
        nil, Int64(attributes.count + capacity.count),
        "must have at most 32 attributes and capacities")
    }
    for (field, members) in [("attributes", attributes), ("capacity", capacity)] {
      for member in members {
        withFieldPath("\(field)[\(member.name.truncated())]") { validator in
          validator.validateAttributeName(member.name)
          if field == "attributes" {
            validator.validateAttribute(member.value.object ?? JSONObject())
          }
        }
      }
    }
    validateCount("taints", device.taints.count, atMost: 16)
    forEach("taints", device.taints) { validator, taint in
      validator.validateQualifiedName("key", taint.key)
      validator.requireOneOf(["NoExecute", "NoSchedule", "None"], "effect", taint.effect)
    }
    validateCount("consumesCounters", device.consumesCounters.count, atMost: 2)
    forEach("consumesCounters", device.consumesCounters) { validator, consumption in
      validator.requireName("counterSet", consumption.counterSet, NameSyntax.validateDNSLabel)
      validator.validateCounters(consumption.counters)
    }
    guard !selectsNodes else { return validateNodeSelection(of: device.json, by: Self.nodeFields) }
    if Self.nodeFields.contains(where: { device.json[$0] != nil }) {
      reportInvalid(
        nil, device.name, "may select nodes only if the slice has perDeviceNodeSelection")
    }
  }

  private mutating func validateCounters(_ map: JSONObject?) {
    let counters = map?.members ?? []
    if counters.isEmpty { reportRequired("counters") }
    for counter in counters { requireName("counters", counter.name, NameSyntax.validateDNSLabel) }
  }

  private mutating func validateAttribute(_ attribute: JSONObject) {
    guard ["bool", "int", "string", "version"].count(where: { attribute[$0] != nil }) == 1 else {
      return report(
        .invalid, value: JSONValue.object(attribute).text(), "must have exactly one value")
    }
    for field in ["string", "version"] where attribute[field]?.string?.utf8.count ?? 0 > 64 {
      report(.tooLong, field, "may not be more than 64 bytes")
    }
    if let version = attribute["version"]?.string, SemanticVersion(version) == nil {
      reportInvalid("version", version, "must be a semantic version")
    }
  }
}
