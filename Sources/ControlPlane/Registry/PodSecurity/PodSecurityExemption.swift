import Base
import JSON
public import Objects
public import ReconcilerKit

/// A namespace that needs the level `privileged` before a cluster gets its default level, because a
/// pod or workload in it violates `baseline`.
public struct PodSecurityExemption {
  public let namespace: StoredObject
  /// The first such object and its violations, as in `daemonset/logs: hostPath volumes`.
  public let reason: String

  /// The kinds that `all(in:)` reads. It also reads the reports of the nodes.
  public static let kinds = [.namespace, .runtimeClass] + workloadKinds
  private static let workloadKinds =
    Kind.all.filter { $0 != .pod && PodSecurity.podTemplateFieldPath(in: $0) != nil } + [.pod]

  public static func all(in view: ClusterView) -> [PodSecurityExemption] {
    view.objects(.namespace).compactMap { namespace in
      guard namespace.usesDefaultPodSecurity, !namespace.meta.isBeingDeleted else { return nil }
      for kind in workloadKinds {
        for object in view.objects(kind, in: namespace.meta.name) {
          let reasons = violationReasons(of: object, kind, in: view).joined(separator: ", ")
          guard !reasons.isEmpty else { continue }
          let name = "\(kind.name.lowercased())/\(object.meta.name)"
          return PodSecurityExemption(namespace: namespace, reason: "\(name): \(reasons)")
        }
      }
      return nil
    }
  }

  private static func violationReasons(of object: StoredObject, _ kind: Kind, in view: ClusterView)
    -> [String]
  {
    // A ReplicaSet of an earlier revision does not show what its Deployment needs now.
    guard kind == .pod || object.meta.controller == nil,
      let pod = PodSecurity.podTemplate(of: object.json, kind)
    else { return [] }
    let reasons = SecurityStandard(level: .baseline).violations(of: pod, in: view).map(\.reason)
    let isOnProcessNode =
      view[.actualNode(pod.spec.nodeName)]?.json["isolation"]?["runtime"] == "process"
    return reasons.isEmpty && isOnProcessNode ? ["host process"] : reasons
  }
}
