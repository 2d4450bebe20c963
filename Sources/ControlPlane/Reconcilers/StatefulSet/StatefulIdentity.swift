import Base
import JSON
import Objects
import ReconcilerKit

/// Everything that stays the same when the pod of one ordinal is replaced.
struct StatefulIdentity {
  let set: StoredObject
  let ordinal: Int64

  var podName: String { "\(set.meta.name)-\(ordinal)" }

  var labels: [String: String] {
    ["apps.kubernetes.io/pod-index": "\(ordinal)", "statefulset.kubernetes.io/pod-name": podName]
  }

  /// Returns the name of the claim that comes from one of the `volumeClaimTemplates`.
  func claimName(for template: JSONValue) -> String {
    "\(template["metadata"]?["name"]?.string ?? "")-\(podName)"
  }

  /// Returns the pod in a revision. Its claims displace the template's volumes of the same name.
  func pod(of revision: ControllerRevision) -> JSONObject {
    var labels = labels
    labels[ControllerRevision.podLabel] = revision.label
    let setSpec = set.json["spec"]
    let claims = (setSpec?["volumeClaimTemplates"]?.array ?? []).map { template -> JSONValue in
      [
        "name": template["metadata"]?["name"] ?? "",
        "persistentVolumeClaim": ["claimName": .string(claimName(for: template))],
      ]
    }
    var pod = revision.template.pod(named: podName, of: set, labels: labels)
    pod.edit("spec") { spec in
      spec["hostname"] = .string(podName)
      spec["subdomain"] = setSpec?["serviceName"]
      let others = (spec["volumes"]?.array ?? []).filter { volume in
        !claims.contains { $0["name"] == volume["name"] }
      }
      spec["volumes"] = .array(claims + others)
    }
    return pod
  }

  /// Restores the labels on a pod that was adopted or edited. Returns nil if it has them all.
  func relabel(_ pod: StoredObject) -> Step? {
    let lacking = labels.filter { pod.meta.labels[$0.key] != $0.value }
    guard !lacking.isEmpty else { return nil }
    var changed = pod.json
    for (name, value) in lacking.sorted(by: <) {
      changed.edit("metadata") { meta in meta.edit("labels") { $0[name] = .string(value) } }
    }
    return Step([.update(from: pod, to: changed)])
  }
}

/// A name of the form `<stem>-<ordinal>`.
struct OrdinalName {
  let stem: String
  let ordinal: Int64

  /// Fails for `web-01` too, so that each ordinal has one name.
  init?(_ name: String) {
    guard let dash = name.lastIndex(of: "-") else { return nil }
    let digits = name[dash...].dropFirst()
    guard let ordinal = Int64(digits), String(ordinal) == digits else { return nil }
    stem = String(name[..<dash])
    self.ordinal = ordinal
  }
}
