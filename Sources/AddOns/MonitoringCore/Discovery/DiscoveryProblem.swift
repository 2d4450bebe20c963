public import Base
public import JSON
import Objects

/// A problem with an object's scrape configuration.
public struct DiscoveryProblem: Hashable, Sendable {
  let subject: InvolvedObject
  public let message: String
  var reason = "InvalidConfiguration"

  struct InvolvedObject: Hashable, Sendable {
    let kind: String
    let namespace: String
    let name: String
    let uid: String

    init(_ object: ClusterObject, kind: String) {
      self.kind = kind
      (namespace, name, uid) = (object.namespace, object.name, object.metadata.uid)
    }

    init(namespace: String) {
      (kind, self.namespace, name, uid) = ("Namespace", namespace, namespace, "")
    }
  }

  public static func tooManySeries(in namespace: String) -> DiscoveryProblem {
    DiscoveryProblem(
      subject: InvolvedObject(namespace: namespace),
      message: "this namespace has reached its share of the monitor's max-series limit; new "
        + "series about its objects are dropped", reason: "TooManySeries")
  }

  /// A description of the object, such as `PodMonitor default/web`.
  public var object: String { "\(subject.kind) \(subject.namespace)/\(subject.name)" }

  public var eventsPath: String { "/api/v1/namespaces/\(subject.namespace)/events" }

  /// Returns the Event that `kubectl describe` shows with the object.
  public func kubernetesEvent(at now: WallTime) -> JSONValue {
    let involved: JSONValue = [
      "apiVersion": subject.kind.hasSuffix("Monitor") ? "monitoring.coreos.com/v1" : "v1",
      "kind": .string(subject.kind), "namespace": .string(subject.namespace),
      "name": .string(subject.name), "uid": .string(subject.uid),
    ]
    return .warningEvent(
      about: involved, namePrefix: "monitor-", reason: reason, message: message, at: now)
  }
}

/// An error that explains why an object produces no targets.
struct DiscoveryError: Error {
  let message: String

  init(_ message: String) { self.message = message }
}
