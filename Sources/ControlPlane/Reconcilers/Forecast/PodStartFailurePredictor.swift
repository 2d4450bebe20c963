import Base
import JSON
import Objects
import ReconcilerKit

/// Finds the reasons why every node would fail to start a pod.
struct PodStartFailurePredictor {
  let isValidImage: (String) -> Bool

  /// Returns the first reason for a pod, or for the pod template of a workload.
  func startFailureReason(for object: StoredObject, in view: ClusterView) -> String? {
    let json = JSONValue.object(object.json)
    let pod = (json["spec"]?["jobTemplate"] ?? json)["spec"]?["template"] ?? json
    let spec = CoreV1.PodTemplateSpec(value: pod).spec
    for container in spec.allContainers {
      guard isValidImage(container.image) else {
        return "the image name \(GoStringFormatting.quoted(container.image)) is invalid"
      }
      let (own, shared) = (container.securityContext, spec.securityContext)
      if own?.runAsNonRoot ?? shared?.runAsNonRoot == true, own?.runAsUser ?? shared?.runAsUser == 0
      {
        return "container \(container.name) has runAsNonRoot and runAsUser 0"
      }
    }
    return missingConfigurationMessage(of: spec, in: object.meta.namespace, view)
  }

  /// Returns the first ConfigMap, Secret or key without which a pod cannot start.
  private func missingConfigurationMessage(
    of spec: CoreV1.PodSpec, in namespace: String, _ view: ClusterView
  ) -> String? {
    func missingReferenceMessage(_ kind: Kind, _ reference: JSONValue?) -> String? {
      guard let name = (reference?["name"] ?? reference?["secretName"])?.string,
        reference?["optional"] != true, name != PodConfigSources.rootCertificates
      else { return nil }
      guard let source = view[ObjectKey(kind, namespace: namespace, name: name)]?.json else {
        return "\(kind.name) \(name) does not exist"
      }
      let entries = [reference ?? .null] + (reference?["items"]?.array ?? [])
      return entries.compactMap { $0["key"]?.string }
        .first { source["data"]?[$0] == nil && source["binaryData"]?[$0] == nil }
        .map { "\(kind.name) \(name) has no key \($0)" }
    }
    var sources = spec.volumes.flatMap { [$0.json] + ($0.projected?.sources.map(\.json) ?? []) }
    for container in spec.allContainers {
      sources += container.envFrom.map(\.json) + container.env.compactMap(\.valueFrom?.json)
    }
    for source in sources {
      for suffix in ["", "Ref", "KeyRef"] {
        let reason =
          missingReferenceMessage(.configMap, source["configMap" + suffix])
          ?? missingReferenceMessage(.secret, source["secret" + suffix])
        if let reason { return reason }
      }
    }
    return nil
  }
}
