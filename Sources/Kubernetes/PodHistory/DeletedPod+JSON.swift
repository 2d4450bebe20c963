import Base
public import JSON
import Objects

/// The JSON form of a pod, which is the same in the node's files, on the agent's port and in the
/// API.
extension DeletedPod {
  public var json: JSONValue {
    var labelObject = JSONObject()
    for (key, value) in labels.sorted(by: { $0.key < $1.key }) { labelObject[key] = .string(value) }
    return [
      "name": .string(name), "namespace": .string(namespace), "uid": .string(uid),
      "namespaceUID": .string(namespaceUID), "node": .string(node), "labels": .object(labelObject),
      "owner": .string(owner), "goneAt": .string(deletedAt.rfc3339Micro), "reason": .string(reason),
      "message": .string(message), "containers": .array(containers.map(\.json)),
      "events": .array(events.map(\.json)),
    ]
  }

  /// Returns nil if the UID or the time is missing. Other invalid parts are skipped.
  public init?(_ json: JSONValue) {
    guard let uid = json["uid"]?.string, let deletedAt = json[time: "goneAt"] else { return nil }
    self.init(
      namespace: json[text: "namespace"], name: json[text: "name"], uid: uid, deletedAt: deletedAt)
    namespaceUID = json[text: "namespaceUID"]
    node = json[text: "node"]
    for label in json["labels"]?.object?.members ?? [] { labels[label.name] = label.value.string }
    owner = json[text: "owner"]
    reason = json[text: "reason"]
    message = json[text: "message"]
    containers = json[list: "containers"].map(Container.init)
    events = json[list: "events"].compactMap { Event($0) }
  }
}

extension DeletedPod.Container {
  fileprivate var json: JSONValue {
    var object = JSONObject()
    object["name"] = .string(name)
    object["image"] = .string(image)
    object["peak"] = peak?.json
    object["attempts"] = .array(attempts.map(\.json))
    return .object(object)
  }

  fileprivate init(_ json: JSONValue) {
    self.init(name: json[text: "name"], image: json[text: "image"])
    peak = ResourceUsage(json["peak"])
    attempts = json[list: "attempts"].compactMap(DeletedPod.Attempt.init)
  }
}

extension DeletedPod.Attempt {
  fileprivate var json: JSONValue {
    [
      "number": .number(number), "exitCode": .number(exitCode), "reason": .string(reason),
      "message": .string(message), "startedAt": .string(startedAt.rfc3339Micro),
      "finishedAt": .string(finishedAt.rfc3339Micro), "log": .string(log),
    ]
  }

  fileprivate init?(_ json: JSONValue) {
    guard let number = json["number"]?.int64, (1...Int64(Int32.max)).contains(number),
      let code = json["exitCode"]?.int64,
      let start = json[time: "startedAt"], let end = json[time: "finishedAt"]
    else { return nil }
    self.init(
      number: number, exitCode: code, reason: json[text: "reason"], startedAt: start,
      finishedAt: end)
    message = json[text: "message"]
    log = json[text: "log"]
  }
}

extension DeletedPod.Event {
  var json: JSONValue {
    [
      "type": isWarning ? "Warning" : "Normal", "reason": .string(reason),
      "message": .string(message), "count": .number(count),
      "lastSeen": .string(lastSeen.rfc3339Micro),
    ]
  }

  /// Parses an event as `json` writes it, or a core/v1 Event. Returns nil if it has no time.
  public init?(_ json: JSONValue) {
    let times = ["lastSeen", "lastTimestamp", "eventTime"].compactMap { json[time: $0] }
    guard let time = times.first else { return nil }
    self.init(
      isWarning: json["type"] == "Warning", reason: json[text: "reason"],
      message: json[text: "message"], lastSeen: time)
    count = Int64(Int32(clamping: json["count"]?.int64 ?? 1))
  }
}

extension JSONValue {
  subscript(text name: String) -> String { self[name]?.string ?? "" }
  subscript(list name: String) -> [JSONValue] { self[name]?.array ?? [] }
  subscript(time name: String) -> WallTime? { WallTime(rfc3339: self[text: name]) }

}
