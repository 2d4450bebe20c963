import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Schemas

/// The workload whose replicas an autoscaler sets.
struct ScaleTarget {
  let object: StoredObject
  let replicas: Int64
  let selector: LabelSelector
  private let namespace: String
  private let path: MemberPath

  init(of autoscaler: StoredObject, in view: ClusterView) throws(AutoscalerFailure) {
    namespace = autoscaler.objectKey?.namespace ?? "default"
    let reference = Autoscaler(autoscaler).spec.scaleTargetRef
    let (kindName, name) = (reference.kind, reference.name)
    let group = reference.apiVersion.split(byte: "/").dropLast().joined()
    let custom = view.types.storedKind(apiVersion: "\(group)/", name: kindName)
    let kinds =
      WorkloadScale.kinds + [custom].compactMap(\.self).filter { $0.isCustom && $0.isNamespaced }
    guard let kind = kinds.first(where: { $0.name == kindName && $0.group == group }) else {
      throw AutoscalerFailure(
        "FailedGetScale", "no matches for kind \"\(kindName)\" in group \"\(group)\"")
    }
    guard let object = view[ObjectKey(kind, namespace: namespace, name: name)] else {
      throw AutoscalerFailure("FailedGetScale", "\(kind.qualifiedPlural) \"\(name)\" not found")
    }
    let scale: WorkloadScale
    do {
      scale = try WorkloadScale(of: object, in: view)
    } catch {
      throw AutoscalerFailure("FailedGetScale", error.message)
    }
    guard let selector = scale.selector else {
      throw AutoscalerFailure("FailedGetScale", "\(kindName) \"\(name)\" has no valid selector")
    }
    self.object = object
    self.selector = selector
    (path, replicas) = (scale.path, scale.replicas)
  }

  var podMetricsRequest: PodMetricsRequest {
    PodMetricsRequest(namespace: namespace, selector: selector)
  }

  func pods(in view: ClusterView) -> [StoredObject] {
    view.objects(.pod, in: namespace, matching: selector)
  }

  /// Returns the autoscalers whose targets select any of these pods. Multiple autoscalers would
  /// conflict.
  func autoscalersSelectingAny(of pods: [StoredObject], in view: ClusterView) -> [StoredObject] {
    let labels = Set(pods.map(\.meta.labels))
    let owners = pods.compactMap(\.meta.controller)
    let theirOwners = owners.compactMap { view.object(uid: $0.uid)?.meta.controller }
    let names = Set((owners + theirOwners).map(\.name) + [object.meta.name])
    let candidates = names.flatMap {
      view.members(of: .autoscalers(namespace: namespace, target: $0))
    }
    return candidates.sorted { $0.keyBytes < $1.keyBytes }.filter { other in
      guard !other.meta.isBeingDeleted, let target = try? ScaleTarget(of: other, in: view)
      else { return false }
      return labels.contains(where: target.selector.matches)
    }
  }

  func scaleIntent(to replicas: Int64) -> WriteIntent {
    var json = object.json
    path.set(.number(replicas), in: &json)
    return .update(from: object, to: json)
  }
}
