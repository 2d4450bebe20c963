import Base
import JSON
import Objects
public import ReconcilerKit
import Schemas

extension ObjectRegistry {
  /// The maximum length of an Event's message, at which Kubernetes' recorder truncates it.
  private static let messageBytesMax = 1024

  /// Adds the Event of a `WriteStep` to the transaction. In a missing or terminating namespace, the
  /// Event is dropped, so that it does not block the change itself.
  func recordEvent(
    _ planned: PlannedEvent, in view: ClusterView, context: inout PlanContext,
    into transaction: inout ObjectTransaction
  ) {
    let regarding = Self.objectKey(of: view.types.withVersionedKind(planned.regarding))
    let namespaceName = regarding.namespace.isEmpty ? "default" : regarding.namespace
    guard let namespace = view[ObjectKey(.namespace, name: namespaceName)],
      !Self.isTerminating(namespace)
    else { return }
    let name = ObjectNameGenerator.generateEventName(of: regarding.name, &context.random)
    let key = StoreKey.object(ObjectKey(.event, namespace: namespaceName, name: name))
    let now = JSONValue.string(context.now.rfc3339)
    var involved: JSONObject = JSONObject([
      .init(name: "kind", value: .string(regarding.kind.name)),
      .init(name: "name", value: .string(regarding.name)),
      .init(name: "uid", value: .string(planned.regarding.meta.uid)),
      .init(name: "apiVersion", value: .string(regarding.kind.apiVersion)),
      .init(name: "resourceVersion", value: .string(String(planned.regarding.modRevision))),
    ])
    if !regarding.namespace.isEmpty { involved["namespace"] = .string(regarding.namespace) }
    let event: JSONValue = [
      "apiVersion": .string(Kind.event.apiVersion), "kind": .string(Kind.event.name),
      "metadata": [
        "name": .string(name), "namespace": .string(namespaceName),
        "uid": .string(ObjectNameGenerator.generateUID(&context.random)), "creationTimestamp": now,
      ], "involvedObject": .object(involved), "reason": .string(planned.reason),
      "message": .string(Self.truncatedMessage(planned.message)),
      "source": ["component": .string(writer)], "firstTimestamp": now, "lastTimestamp": now,
      "count": 1, "type": .string(planned.type.rawValue), "eventTime": nil,
      "reportingComponent": .string(writer), "reportingInstance": "",
    ]
    transaction.addCompare(namespace.key, modRevision: namespace.modRevision)
    transaction.addCompare(key, modRevision: 0)
    transaction.writes.append(.putEvent(key: key, value: event.object?.bytes ?? Bytes()))
  }

  fileprivate static func truncatedMessage(_ message: String) -> String {
    guard message.utf8.count > messageBytesMax else { return message }
    var text = ""
    var bytes = 0
    for scalar in message.unicodeScalars {
      bytes += UTF8.width(scalar)
      guard bytes <= messageBytesMax - 3 else { break }
      text.unicodeScalars.append(scalar)
    }
    return text + "..."
  }
}

extension PlannedEvent {
  /// Returns whether no identical Event exists yet. A reconciler that watches Events can thus
  /// report a reason once, without writing to the object. With `ignoringMessage`, any Event with
  /// the same reason counts.
  public func isUnrecorded(in view: ClusterView, ignoringMessage: Bool = false) -> Bool {
    let key = ObjectRegistry.objectKey(of: regarding)
    let name = key.namespace.isEmpty ? "default" : key.namespace
    guard let namespace = view[ObjectKey(.namespace, name: name)],
      !ObjectRegistry.isTerminating(namespace)
    else { return false }
    let text = ObjectRegistry.truncatedMessage(message)
    return !view.events(about: key.name, in: name).lazy.map { CoreV1.Event($0) }.contains {
      $0.involvedObject.uid == regarding.meta.uid && $0.reason == reason
        && (ignoringMessage || $0.message == text)
    }
  }
}
