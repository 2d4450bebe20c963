import Base
import JSON

/// The fields by which `ClusterView` indexes an object: its UID, its owners and a Pod's node.
public struct ObjectIndexFields: Equatable, Sendable {
  public let uid: String
  public let owners: [OwnerReference]
  /// The node that a Pod is bound to. Empty for an unbound Pod and for other kinds.
  public let node: String
  /// The UID of the Job that still tracks this Pod, because the Pod has not terminated or still has
  /// the Job's finalizer. Nil for all other objects.
  public private(set) var trackingJob: String?

  /// The finalizer that retains a Job's pod until the Job has counted it.
  public static let jobFinalizer = "batch.kubernetes.io/job-tracking"

  public var isControlled: Bool { owners.contains(where: \.isController) }

  init(_ meta: ObjectMeta, pod: PodSummary?) {
    uid = meta.uid
    owners = meta.owners
    node = pod?.node ?? ""
    if let pod, let job, !pod.isTerminal || meta.finalizers.contains(Self.jobFinalizer) {
      trackingJob = job
    }
  }

  private var job: String? { owners.first { $0.isController && $0.kind == "Job" }?.uid }

  private static let metadata = Bytes("metadata")
  private static let uid = Bytes("uid")
  private static let ownerReferences = Bytes("ownerReferences")
  private static let spec = Bytes("spec")
  private static let nodeName = Bytes("nodeName")
  private static let finalizers = Bytes("finalizers")
  private static let status = Bytes("status")
  private static let phase = Bytes("phase")

  /// Reads the fields from the JSON text without parsing the rest. The result is the same as with a
  /// full parse.
  init(_ text: JSONMemberOffsets, isPod: Bool) {
    uid = Self.parseJSON(text[Self.metadata, Self.uid])?.string ?? ""
    owners =
      Self.parseJSON(text[Self.metadata, Self.ownerReferences])?.array?
      .compactMap { OwnerReference(.init(value: $0)) } ?? []
    node = isPod ? Self.parseJSON(text[Self.spec, Self.nodeName])?.string ?? "" : ""
    guard isPod, let job else { return }
    let phase = Self.parseJSON(text[Self.status, Self.phase])
    let finalizers = Self.parseJSON(text[Self.metadata, Self.finalizers])?.array ?? []
    if phase != "Succeeded" && phase != "Failed" || finalizers.contains(.string(Self.jobFinalizer))
    {
      trackingJob = job
    }
  }

  private static func parseJSON(_ text: Bytes?) -> JSONValue? {
    guard let text else { return nil }
    return try? JSONValue(parsing: text)
  }
}
