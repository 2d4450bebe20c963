import Base
public import JSON
import Objects

/// A new pod after defaults, admission and validation. A controller's next pod usually differs from
/// it only in its generated name, so the registry copies the result instead of repeating the work.
public struct AdmittedPodCache: Sendable {
  private let submitted: JSONObject
  private var admittedPod: JSONObject

  public init(submitted: JSONObject, prepared: JSONObject) {
    (self.submitted, self.admittedPod) = (submitted, prepared)
  }

  /// Returns the admitted form of `pod`, which still has the cached pod's uid, or nil if `pod` is
  /// not a replica of the cached pod.
  public mutating func admittedReplica(for pod: JSONObject) -> JSONObject? {
    let (meta, own) = (CoreV1.Pod(pod).metadata, CoreV1.Pod(submitted).metadata)
    var renamed = pod
    renamed.metadata.name = own.name
    // Without a controller, each pod gets a token volume with a unique name.
    guard Self.differOnlyInSuffix(meta.name, own.name), renamed == submitted,
      meta.ownerReferences.contains(where: { $0.controller == true })
    else { return nil }
    cacheEncodings()
    var replica = admittedPod
    replica.metadata.name = meta.name
    return replica
  }

  /// Returns whether the names differ at most in five final letters or digits, so that both are
  /// valid if one is.
  private static func differOnlyInSuffix(_ name: String, _ other: String) -> Bool {
    name.utf8.count > 5 && name.utf8.dropLast(5).elementsEqual(other.utf8.dropLast(5))
      && [name, other].allSatisfy { $0.utf8.suffix(5).allSatisfy(\.isLowerOrDigit) }
  }

  /// Encodes the large parts of the pod's JSON once for all replicas.
  private mutating func cacheEncodings() {
    admittedPod.editMember("spec") { $0 = $0.withText }
    admittedPod.editMember("metadata") { meta in
      guard let entries = meta["managedFields"]?.array else { return }
      meta["managedFields"] = .array(entries.map { $0.object.map { .object($0.withText) } ?? $0 })
    }
  }
}
