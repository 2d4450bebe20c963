public import Base

/// The file name of a deleted pod, `<milliseconds>_<namespace>_<uid>`. A directory listing is
/// therefore enough to sort the pods, select a namespace and find expired ones.
public struct DeletedPodFileName: Hashable, Comparable, Sendable {
  public let text: String
  public let namespace: String
  private let deletedAt: WallTime

  private static let lifetime = Duration.seconds(24 * 60 * 60)

  /// Returns nil if the pod's namespace or UID is not valid in a file name.
  public init?(of pod: DeletedPod) {
    self.init("\(pod.deletedAt.milliseconds)_\(pod.namespace)_\(pod.uid)")
  }

  public init?(_ text: String) {
    let parts = text.split(byte: "_", maxSplits: 2)
    guard parts.count == 3, let time = Int64(parts[0]), !text.utf8.contains(UInt8(ascii: "/"))
    else { return nil }
    self.text = text
    namespace = String(parts[1])
    deletedAt = WallTime(milliseconds: time)
  }

  public func isExpired(at now: WallTime) -> Bool {
    deletedAt.milliseconds <= now.milliseconds - Self.lifetime.milliseconds
  }

  public static func < (left: DeletedPodFileName, right: DeletedPodFileName) -> Bool {
    (left.deletedAt, left.text) < (right.deletedAt, right.text)
  }
}
