import Base
import JSON
import Objects
import ReconcilerKit
import Registry

/// The updates of pods, most of whose spec is immutable.
extension PlannedWrite {
  /// The writes that make this change. Only the `resize` subresource changes a pod's resources, and
  /// it changes nothing else. If both writes are needed, the second conflicts with the first, so
  /// the client sends it again from its next plan.
  var splitBySubresource: [PlannedWrite] {
    guard key.kind == .pod, let live, let target else { return [self] }
    let resize = PlannedWrite(
      key: key, live: live, target: Self.pod(live.json, withResourcesOf: target),
      managedFields: managedFields, isResize: true)
    let update = PlannedWrite(
      key: key, live: live, target: Self.pod(target, withResourcesOf: live.json),
      managedFields: managedFields)
    return [resize, update].filter {
      !FieldChange.desiredStateChanges(from: live.json, to: $0.target ?? live.json).isEmpty
    }
  }

  /// Returns the first validation error, if the write makes a change that no pod allows.
  func podUpdateError(in view: ClusterView, at now: WallTime) -> FieldError? {
    guard key.kind == .pod, let live, let target else { return nil }
    let intent: WriteIntent =
      isResize
      ? .updateSubresource(from: live, to: target, .resize) : .update(from: live, to: target)
    var context = PlanContext(now: now, random: PRNG(seed: 0))
    let registry = ObjectRegistry(writer: "keelson-undo")
    do throws(WriteRejection) {
      _ = try registry.transaction(for: WriteStep([intent]), in: view, context: &context)
    } catch {
      // Other rejections, such as those of a quota, can end with another step of the undo.
      if case .invalid(_, _, let errors) = error { return errors.first }
    }
    return nil
  }

  private static func pod(_ pod: JSONObject, withResourcesOf other: JSONObject) -> JSONObject {
    var pod = pod
    pod.editMember("spec") { spec in
      spec["resources"] = other["spec"]?["resources"]
      for list in ["containers", "initContainers"] {
        guard var containers = spec[list]?.array else { continue }
        for (index, source) in zip(containers.indices, other["spec"]?[list]?.array ?? []) {
          guard var container = containers[index].object else { continue }
          for field in ["resources", "resizePolicy"] { container[field] = source[field] }
          containers[index] = .object(container)
        }
        spec[list] = .array(containers)
      }
    }
    return pod
  }
}
