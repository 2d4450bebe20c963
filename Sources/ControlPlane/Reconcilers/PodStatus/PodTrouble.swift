import JSON
import Objects
import ReconcilerKit

/// What a status that a node reports has to tell people: a pod or a container that newly waits for
/// something that is wrong, in the kubelet's words.
///
/// One event for each change of reason, not one for each try. A Txn records one event: where
/// several things go wrong in one report, the first is told of, and the status of the other
/// containers stays as it was until the next write.
struct PodTrouble {
  /// With the status before the report.
  let pod: StoredObject
  /// The status with the report merged in.
  let status: JSONObject

  /// Nothing is wrong with a container that waits for one of these.
  private static let usual: Set<String> = ["", "ContainerCreating", "PodInitializing", "Stopped"]
  /// Each try of a pull goes through both; the node tells of them, and counts the repeats.
  private static let toldByNode: Set<String> = ["ErrImagePull", "ImagePullBackOff"]

  /// Containers beyond this many in a list get no events.
  private static let containersMax = 32

  /// What one write tells: a status, and the event of what is new in it.
  var told: (status: JSONObject, note: EventNote?) {
    var status = status
    var first = noteOfPod
    for list in PodStatusMerge.containerLists {
      var containers = status[list]?.array ?? []
      let earlier = pod.json["status"]?[list]?.array ?? []
      let byName = Dictionary(earlier.map { ($0["name"], $0) }) { first, _ in first }
      // Each event costs a write, and a node chooses the length of the list. Duplicate names would
      // never stop looking new.
      var seen: Set<JSONValue?> = []
      for place in containers.indices.prefix(Self.containersMax)
      where seen.insert(containers[place]["name"]).inserted {
        let before = byName[containers[place]["name"]]
        guard let note = note(of: containers[place], before: before) else { continue }
        if first == nil {
          first = note
        } else {
          containers[place] = before ?? Self.unstarted(containers[place])
          status[list] = .array(containers)
        }
      }
    }
    return (status, first)
  }

  private var noteOfPod: EventNote? {
    guard let reason = status["reason"]?.string, !reason.isEmpty,
      reason != pod.json["status"]?["reason"]?.string
    else { return nil }
    let message = status["message"]?.string ?? ""
    switch status["phase"]?.string {
    case "Pending": return failure(status["message"]?.string, reason: reason)
    case "Failed" where message.hasPrefix(Self.rejection):
      return EventNote(
        regarding: pod, type: .warning, reason: reason,
        message: String(message.dropFirst(Self.rejection.count)))
    case "Failed" where reason == "DeadlineExceeded":
      return EventNote(regarding: pod, reason: reason, message: message)
    default: return nil
    }
  }

  /// What stands before the reason why a node did not take a pod (kubelet rejectPod).
  private static let rejection = "Pod was rejected: "

  /// A container of which nothing was said before.
  private static func unstarted(_ container: JSONValue) -> JSONValue {
    guard var object = container.object else { return container }
    object["state"] = ["waiting": ["reason": "ContainerCreating"]]
    return .object(object)
  }

  private func note(of container: JSONValue, before: JSONValue?) -> EventNote? {
    guard let name = container["name"]?.string, let waiting = container["state"]?["waiting"],
      let reason = waiting["reason"]?.string, !Self.usual.contains(reason),
      !Self.toldByNode.contains(reason)
    else { return nil }
    guard before?["state"]?["waiting"]?["reason"]?.string != reason else { return nil }
    // What keeps the pod as a whole is told once, of the pod.
    if status["reason"]?.string == reason, status["message"] == waiting["message"] { return nil }
    guard reason == "CrashLoopBackOff" else {
      return failure(waiting["message"]?.string, reason: reason)
    }
    // The node tells of a container's life itself, and counts the repeats. It says nothing of host
    // processes, which have no image.
    guard container["imageID"]?.string ?? "" == "" else { return nil }
    let key = pod.objectKey
    let place = "\(key?.name ?? "")_\(key?.namespace ?? "")(\(pod.meta.uid))"
    return EventNote(
      regarding: pod, type: .warning, reason: "BackOff",
      message: "Back-off restarting failed container \(name) in pod \(place)")
  }

  private func failure(_ message: String?, reason: String) -> EventNote {
    EventNote(
      regarding: pod, type: .warning, reason: "Failed", message: "Error: \(message ?? reason)")
  }
}
