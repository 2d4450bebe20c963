public import JSON

/// Converts objects between their storage version and other served versions.
///
/// Values that do not match the other version's type are left unchanged, for schema validation to
/// report.
public enum KindVersionConverter {
  /// Returns the object in the version that a client requested. `version` must be a version of the
  /// object's kind.
  public static func convertForServing(_ object: JSONObject, as version: Kind) -> JSONObject {
    convert(object, to: version)
  }

  public static func convertForStorage(_ object: JSONObject, of kind: Kind) -> JSONObject {
    convert(object, to: kind)
  }

  private static func convert(_ object: JSONObject, to kind: Kind) -> JSONObject {
    let currentVersion = object["apiVersion"]?.string ?? ""
    guard currentVersion != kind.apiVersion else { return object }
    var converted = object
    switch (currentVersion, kind.apiVersion) {
    case ("v1", "events.k8s.io/v1"): converted = EventVersionConverter.toEventsV1(object)
    case ("events.k8s.io/v1", "v1"): converted = EventVersionConverter.toCoreV1(object)
    case ("autoscaling/v2", "autoscaling/v1"): converted = AutoscalerVersionConverter.toV1(object)
    case ("autoscaling/v1", "autoscaling/v2"): converted = AutoscalerVersionConverter.toV2(object)
    default: break
    }
    converted["apiVersion"] = .string(kind.apiVersion)
    converted["kind"] = .string(kind.name)
    return converted
  }
}

/// Converts Events between core/v1 and events.k8s.io/v1, which name the same fields differently.
private enum EventVersionConverter {
  private static let names: [(core: String, events: String)] = [
    ("involvedObject", "regarding"), ("message", "note"), ("source", "deprecatedSource"),
    ("firstTimestamp", "deprecatedFirstTimestamp"), ("lastTimestamp", "deprecatedLastTimestamp"),
    ("count", "deprecatedCount"), ("reportingComponent", "reportingController"),
  ]

  static func toEventsV1(_ event: JSONObject) -> JSONObject {
    renamingFields(event) { name in names.first { $0.core == name }?.events }
  }

  static func toCoreV1(_ event: JSONObject) -> JSONObject {
    renamingFields(event) { name in names.first { $0.events == name }?.core }
  }

  private static func renamingFields(
    _ event: JSONObject, _ newName: (String) -> String?
  ) -> JSONObject {
    var result = JSONObject()
    for member in event.members { result[newName(member.name) ?? member.name] = member.value }
    return result
  }
}
