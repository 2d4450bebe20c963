import Base
import JSON
import Objects
import ReconcilerKit

/// The stable identity of a StatefulSet ordinal: its pod name, labels and claim names.
struct StatefulPodIdentity {
  let set: StoredObject
  let ordinal: Int64

  var podName: String { "\(set.meta.name)-\(ordinal)" }

  var labels: [String: String] {
    ["apps.kubernetes.io/pod-index": "\(ordinal)", "statefulset.kubernetes.io/pod-name": podName]
  }

  func claimName(for template: CoreV1.PersistentVolumeClaim) -> String {
    "\(template.metadata.name)-\(podName)"
  }

  /// The pod's claims replace the template's volumes of the same name.
  func makePod(of revision: ControllerRevision) -> CoreV1.Pod {
    var labels = labels
    labels[ControllerRevision.podLabel] = revision.label
    let spec = AppsV1.StatefulSet(set).spec
    let claims = spec.volumeClaimTemplates.map { template in
      CoreV1.Volume {
        $0.name = template.metadata.name
        $0.persistentVolumeClaim = .init { $0.claimName = claimName(for: template) }
      }
    }
    let names = Set(claims.map(\.name))
    var pod = revision.template.makePod(named: podName, of: set, labels: labels)
    pod.spec.hostname = podName
    pod.spec.subdomain = spec.serviceName
    pod.spec.volumes = claims + pod.spec.volumes.filter { !names.contains($0.name) }
    return pod
  }

  /// Restores the labels on a pod that was adopted or edited. Returns nil if it has them all.
  func restoreLabelsStep(_ pod: StoredObject) -> WriteStep? {
    let lacking = labels.filter { pod.meta.labels[$0.key] != $0.value }
    guard !lacking.isEmpty else { return nil }
    var changed = CoreV1.Pod(pod)
    changed.metadata.labels.merge(lacking)
    return WriteStep([.update(from: pod, to: changed.json)])
  }
}

/// A name of the form `<stem>-<ordinal>`.
struct OrdinalName {
  let stem: String
  let ordinal: Int64

  /// Returns nil for a non-canonical ordinal such as `web-01`, so that each ordinal has one name.
  init?(_ name: String) {
    guard let dash = name.lastIndex(of: "-") else { return nil }
    let digits = name[dash...].dropFirst()
    guard let ordinal = Int64(digits), String(ordinal) == digits else { return nil }
    stem = String(name[..<dash])
    self.ordinal = ordinal
  }
}
