import Base
import JSON

/// An object's own uid, its owners, and the node of a Pod: what `ClusterView` has indexes for.
public struct ObjectIndexFields: Equatable, Sendable {
  public let uid: String
  public let owners: [OwnerReference]
  /// The node that a Pod is bound to; empty for none, and for other kinds.
  public let node: String
  /// The uid of the Job that has still to look after this Pod: the Pod has not ended, or the Job
  /// has not let it go yet. It is nil for all other objects.
  public private(set) var trackingJob: String?

  /// Keeps a Job's pod until the Job has counted it.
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

  /// Reads the few fields from the text, without parsing the rest. Gives the same as parsing all.
  init(_ text: JSONOutline, isPod: Bool) {
    uid = Self.value(text[Self.metadata, Self.uid])?.string ?? ""
    owners =
      Self.value(text[Self.metadata, Self.ownerReferences])?.array?
      .compactMap { OwnerReference(.init(value: $0)) } ?? []
    node = isPod ? Self.value(text[Self.spec, Self.nodeName])?.string ?? "" : ""
    guard isPod, let job else { return }
    let phase = Self.value(text[Self.status, Self.phase])
    let finalizers = Self.value(text[Self.metadata, Self.finalizers])?.array ?? []
    if phase != "Succeeded" && phase != "Failed" || finalizers.contains(.string(Self.jobFinalizer))
    {
      trackingJob = job
    }
  }

  private static func value(_ text: Bytes?) -> JSONValue? {
    guard let text else { return nil }
    return try? JSONValue(parsing: text)
  }
}
