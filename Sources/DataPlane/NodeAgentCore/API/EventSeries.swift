import Base
import JSON

/// All occurrences of one pod event, which form one core/v1 Event.
struct EventSeries {
  let podEvent: PodEventRecord
  private let name: String
  private let first: WallTime
  var last: WallTime
  var count: Int32 = 0
  var isStored = false

  /// The maximum length of the name's prefix, which leaves space for a dot and 16 digits within the
  /// 253 bytes of a name.
  private static let stemBytesMax = 236
  private static let messageBytesMax = 1024

  /// `serial` is the suffix of the name. Timestamps have a resolution of one second, so the names
  /// order the Events within a second.
  init(_ podEvent: PodEventRecord, serial: UInt64, at time: WallTime) {
    self.podEvent = podEvent
    var stem = podEvent.pod.name.prefix(Self.stemBytesMax)
    while stem.last == "." || stem.last == "-" { stem.removeLast() }
    name = "\(stem).\(Hex.zeroPadded(serial))"
    first = time
    last = time
  }

  static func truncatedMessage(_ message: String) -> String {
    guard message.utf8.count > messageBytesMax else { return message }
    var bytes = 0
    let prefix = message.unicodeScalars.prefix { scalar in
      bytes += UTF8.width(scalar)
      return bytes <= messageBytesMax - 3
    }
    return String(prefix) + "..."
  }

  func makeWriteCall(from node: String) -> APIServerRequest {
    let pod = podEvent.pod
    let count = JSONValue.integer(count)
    if isStored {
      return .mergePatch(
        ["count": count, "lastTimestamp": .string(last.rfc3339)],
        into: APIServerRequest.namespacedPath(in: pod.namespace, "events", name))
    }
    let involved: JSONValue = [
      "apiVersion": "v1", "kind": "Pod", "namespace": .string(pod.namespace),
      "name": .string(pod.name), "uid": .string(pod.uid), "fieldPath": .string(podEvent.fieldPath),
    ]
    let event: JSONValue = [
      "apiVersion": "v1", "kind": "Event", "metadata": ["name": .string(name)],
      "involvedObject": involved, "type": .string(podEvent.isWarning ? "Warning" : "Normal"),
      "reason": .string(podEvent.reason), "message": .string(podEvent.message), "count": count,
      "firstTimestamp": .string(first.rfc3339), "lastTimestamp": .string(last.rfc3339),
      "source": ["component": "kubelet", "host": .string(node)],
      "reportingComponent": "kubelet", "reportingInstance": .string(node),
    ]
    return .create(event, at: APIServerRequest.namespacedPath(in: pod.namespace, "events"))
  }
}
