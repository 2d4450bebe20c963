import JSON
import ObjectRules
import Objects
import ReconcilerKit

/// The part of an object that a request path reads and writes. The rest of the object is unchanged.
enum ObjectPart: String, Hashable, Sendable {
  /// The object itself, except for its status.
  case mainResource = ""
  case status
  /// The desired number of replicas, as a Scale object.
  case scale
  /// A namespace's own finalizers.
  case finalize
  /// A pod's ephemeral containers, which can only be added.
  case ephemeralContainers = "ephemeralcontainers"
  /// The resources of a pod's containers.
  case resize
  case approval

  func bodyKind(_ target: WriteTarget) -> Kind {
    switch self {
    case .scale: Scale.kind
    case .mainResource, .status, .finalize, .ephemeralContainers, .resize, .approval: target.served
    }
  }

  /// Returns the object as a client sees it, without a resourceVersion.
  func servedRepresentation(_ object: JSONObject, _ target: WriteTarget) -> JSONObject {
    switch self {
    case .scale: Scale.fromObject(object, target.kind)
    case .mainResource, .status, .finalize, .ephemeralContainers, .resize, .approval:
      KindVersionConverter.convertForServing(object, as: target.served)
    }
  }

  /// Returns the write that changes this part of the object to `submitted`.
  func writeIntent(
    from current: StoredObject, to submitted: JSONObject, _ target: WriteTarget
  ) throws(APIStatus) -> WriteIntent {
    let desired =
      self == .scale
      ? submitted : KindVersionConverter.convertForStorage(submitted, of: target.kind)
    // The registry validates only complete objects, and an apply or a conversion can yield any
    // value.
    if self != .mainResource, self != .scale {
      try desired.checkTypes(of: target.kind, replacing: current.json)
    }
    return switch self {
    case .mainResource: .update(from: current, to: desired)
    case .status: .updateStatus(from: current, to: desired)
    case .scale:
      .update(from: current, to: try Scale.applyingReplicas(desired, to: current, target.kind))
    case .finalize: .updateSubresource(from: current, to: desired, .finalize)
    case .ephemeralContainers:
      .updateSubresource(from: current, to: desired, .ephemeralContainers)
    case .resize: .updateSubresource(from: current, to: desired, .resize)
    case .approval: .updateSubresource(from: current, to: desired, .approval)
    }
  }
}

extension JSONObject {
  /// Throws 400 for a changed value that clients cannot decode, such as an invalid time.
  func checkTypes(of kind: Kind, replacing old: JSONObject = JSONObject()) throws(APIStatus) {
    do throws(WriteRejection) {
      try FieldTypeCheck.check(self, replacing: old, of: kind)
    } catch {
      throw APIStatus(error)
    }
  }
}
