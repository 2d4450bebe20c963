import Base
import JSON
import Objects

/// The pattern from which a workload makes its pods (core/v1 PodTemplateSpec).
struct PodTemplate {
  let json: JSONValue

  init(_ json: JSONValue) { self.json = json }

  var labels: [String: String] { texts(of: json["metadata"]?["labels"]) }

  /// Returns a pod that `owner` controls (controller.GetPodFromTemplate). `labels` and
  /// `annotations` are added to the template's. `generateName` is `<owner>-` by default.
  func pod(
    named name: String, of owner: StoredObject, generateName: String? = nil,
    labels: [String: String] = [:], annotations: [String: String] = [:]
  ) -> JSONObject {
    var meta = JSONObject()
    meta["name"] = .string(name)
    meta["generateName"] = .string(generateName ?? "\(owner.meta.name)-")
    meta["namespace"] = .string(owner.meta.namespace)
    for field in ["labels", "annotations", "finalizers"] {
      if let value = json["metadata"]?[field], !value.isNull { meta[field] = value }
    }
    for (field, added) in [("labels", labels), ("annotations", annotations)] {
      for (name, value) in added.sorted(by: { $0.key < $1.key }) {
        meta.edit(field) { $0[name] = .string(value) }
      }
    }
    meta["ownerReferences"] = owner.objectKey.map { [OwnerReference.controller(owner, $0).json] }
    var pod = JSONObject()
    pod["apiVersion"] = .string(Kind.pod.apiVersion)
    pod["kind"] = .string(Kind.pod.name)
    pod["metadata"] = .object(meta)
    pod["spec"] = json["spec"] ?? [:]
    return pod
  }
}

extension LabelSelector {
  /// Reads a workload's `spec.selector`. Fails for one that is malformed, selects everything, or
  /// misses the workload's own template, since such a workload would make pods without end.
  init?(ofWorkload workload: StoredObject) {
    guard let spec = workload.json["spec"], let template = spec["template"] else { return nil }
    if workload.objectKey?.kind == .replicationController {
      self.init(matchLabels: texts(of: spec["selector"]))
    } else {
      guard let selector = try? Self(json: spec["selector"]) else { return nil }
      self = selector
    }
    guard !isEverything, matches(PodTemplate(template).labels) else { return nil }
  }
}

private func texts(of map: JSONValue?) -> [String: String] {
  var texts: [String: String] = [:]
  for member in map?.object?.members ?? [] { texts[member.name] = member.value.string }
  return texts
}
