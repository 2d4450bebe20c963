import Base
import JSON
import Objects

/// Defaults that depend on other fields, for the kinds without their own defaults type.
enum ClusterDefaults {
  /// Merges `stringData` into `data`. `stringData` is write-only.
  static func secret(_ object: inout JSONObject) {
    DefaultRows.secret.apply(to: &object)
    guard let texts = object["stringData"] else { return }
    object["stringData"] = nil
    guard let members = texts.object?.members, !members.isEmpty else { return }
    object.edit("data") { data in
      for member in members {
        data[member.name] = .string(Base64.encode(Bytes(member.value.string ?? "")))
      }
    }
  }

  static func endpointSlice(_ object: inout JSONObject) {
    DefaultRows.endpointSlice.apply(to: &object)
    for field in ["endpoints", "ports"] where object[field] == [] { object[field] = .null }
    guard let endpoints = object["endpoints"]?.array,
      endpoints.contains(where: { $0["deprecatedTopology"] != nil })
    else { return }
    object["endpoints"] = .array(
      endpoints.map { $0.object.map { .object($0.without("deprecatedTopology")) } ?? $0 })
  }

  /// Keeps only the names of the secrets, because the other fields of a reference have no effect.
  static func serviceAccount(_ object: inout JSONObject) {
    guard let secrets = object["secrets"]?.array else { return }
    object["secrets"] = .array(secrets.map { $0["name"].map { ["name": $0] } ?? [:] })
  }

  static func networkPolicy(_ object: inout JSONObject) {
    DefaultRows.networkPolicy.apply(to: &object)
    Defaults.edit("spec", of: &object) { spec in
      guard (spec["policyTypes"]?.array ?? []).isEmpty else { return false }
      let bindsEgress = spec["egress"]?.array?.isEmpty == false
      spec["policyTypes"] = .strings(bindsEgress ? ["Ingress", "Egress"] : ["Ingress"])
      return true
    }
  }

  static func roleBinding(_ object: inout JSONObject) {
    DefaultRows.roleBinding.apply(to: &object)
    guard case .array(let subjects)? = object["subjects"] else { return }
    var changed = subjects
    for (position, subject) in subjects.enumerated() {
      guard let kind = subject["kind"]?.string, kind == "User" || kind == "Group",
        (subject["apiGroup"]?.string ?? "").isEmpty, var edited = subject.object
      else { continue }
      edited["apiGroup"] = "rbac.authorization.k8s.io"
      changed[position] = .object(edited)
    }
    if changed != subjects { object["subjects"] = .array(changed) }
  }

  /// SetDefaults_LimitRangeItem.
  static func limitRange(_ object: inout JSONObject) {
    Defaults.edit("spec", of: &object) { spec in
      guard case .array(let limits)? = spec["limits"] else { return false }
      let changed = limits.map { limit -> JSONValue in
        guard var item = limit.object else { return limit }
        for field in ["max", "min", "default", "defaultRequest", "maxLimitRequestRatio"] {
          Defaults.edit(field, of: &item, Quantities.canonicalize)
        }
        if item["type"] == "Container" {
          fill("default", from: "max", in: &item)
          fill("defaultRequest", from: "default", in: &item)
          fill("defaultRequest", from: "min", in: &item)
        }
        return .object(item)
      }
      guard changed != limits else { return false }
      spec["limits"] = .array(changed)
      return true
    }
  }

  private static func fill(_ field: String, from source: String, in item: inout JSONObject) {
    guard let amounts = item[source]?.object, !amounts.isEmpty else { return }
    let present = item[field]?.object ?? JSONObject()
    let missing = amounts.members.filter { present[$0.name] == nil }
    guard !missing.isEmpty else { return }
    item.edit(field) { target in
      for member in missing { target[member.name] = member.value }
    }
  }

  static func resourceQuota(_ object: inout JSONObject) {
    Defaults.edit("spec", of: &object) {
      Defaults.edit("hard", of: &$0, Quantities.canonicalize)
    }
  }

  static func customResource(_ object: inout JSONObject) {
    DefaultRows.customResource.apply(to: &object)
    Defaults.edit("spec", of: &object) { spec in
      Defaults.edit("names", of: &spec) { names in
        let kind = names["kind"]?.string ?? ""
        guard !kind.isEmpty else { return false }
        var isChanged = false
        for (field, text) in [("singular", kind.lowercased()), ("listKind", kind + "List")]
        where (names[field]?.string ?? "").isEmpty {
          names[field] = .string(text)
          isChanged = true
        }
        return isChanged
      }
    }
  }

  static func customResourceStatus(_ object: inout JSONObject) {
    object["status"] = nil
    DefaultRows.customResourceStatus.apply(to: &object)
    storedVersions(&object)
  }

  /// Adds a definition's storage version to the versions in which objects may be stored.
  static func storedVersions(_ object: inout JSONObject) {
    let stored = object["status"]?["storedVersions"]?.array ?? []
    let storage = object["spec"]?["versions"]?.array?.first { $0["storage"] == true }
    guard let name = storage?["name"], !stored.contains(name) else { return }
    object.edit("status") { $0["storedVersions"] = .array(stored + [name]) }
  }

  static func priorityLevel(_ object: inout JSONObject) {
    DefaultRows.priorityLevel.apply(to: &object)
    Defaults.edit("spec", of: &object) { spec in
      Defaults.edit("limited", of: &spec) { limited in
        Defaults.edit("limitResponse", of: &limited) { response in
          response["type"] == "Queue" && DefaultRows.queuing.apply(to: &response)
        }
      }
    }
  }

  /// An APIService without a Service is local and always available.
  static func apiServiceStatus(_ object: inout JSONObject) {
    guard object["spec"]?["service"]?.object == nil else {
      object["status"] = .object(JSONObject())
      return
    }
    object["status"] = [
      "conditions": [
        [
          "type": "Available", "status": "True",
          "lastTransitionTime": object["metadata"]?["creationTimestamp"] ?? .null,
          "reason": "Local", "message": "Local APIServices are always available",
        ]
      ]
    ]
  }

  /// Omits the group if it is the core group.
  static func parentReference(_ object: inout JSONObject) {
    guard object["spec"]?["parentRef"]?["group"]?.string == "" else { return }
    object.edit("spec") { spec in spec.edit("parentRef") { $0["group"] = nil } }
  }
}

extension ClusterDefaults {
  static func role(_ object: inout JSONObject) {
    DefaultRows.role.apply(to: &object)
    // Kubernetes stores roles as protobuf, which does not distinguish an empty list from none.
    if object["rules"]?.array?.isEmpty == true { object["rules"] = JSONValue.null }
  }
}
