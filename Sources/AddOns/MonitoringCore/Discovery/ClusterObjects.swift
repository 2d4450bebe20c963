public import JSON
import Objects

/// The monitor's copy of the cluster: the collections that have been listed, by their API paths.
public struct ClusterObjects: Sendable {
  private let collections: [String: [JSONValue]]

  /// The collections that the monitor always watches. The raw values are their paths.
  public enum Collection: String, CaseIterable, Sendable {
    case nodes = "/api/v1/nodes"
    case namespaces = "/api/v1/namespaces"
    case pods = "/api/v1/pods"
    case services = "/api/v1/services"
    case endpointSlices = "/apis/discovery.k8s.io/v1/endpointslices"
    case deployments = "/apis/apps/v1/deployments"
    case replicaSets = "/apis/apps/v1/replicasets"
    case statefulSets = "/apis/apps/v1/statefulsets"
    case daemonSets = "/apis/apps/v1/daemonsets"
    case jobs = "/apis/batch/v1/jobs"
    case cronJobs = "/apis/batch/v1/cronjobs"
    case autoscalers = "/apis/autoscaling/v2/horizontalpodautoscalers"
    case disruptionBudgets = "/apis/policy/v1/poddisruptionbudgets"
    case quotas = "/api/v1/resourcequotas"
    case claims = "/api/v1/persistentvolumeclaims"
    case volumes = "/api/v1/persistentvolumes"
    case podMonitors = "/apis/monitoring.coreos.com/v1/podmonitors"
    case serviceMonitors = "/apis/monitoring.coreos.com/v1/servicemonitors"
    case ingresses = "/apis/networking.k8s.io/v1/ingresses"
    case networkPolicies = "/apis/networking.k8s.io/v1/networkpolicies"
    case endpoints = "/api/v1/endpoints"
    case configMaps = "/api/v1/configmaps"
    case secrets = "/api/v1/secrets"

    /// Whether the monitor needs only the `identity(of:)` each object. With
    /// authentication, it also reads the addresses of Endpoints.
    public var isMetadataOnly: Bool {
      [.networkPolicies, .endpoints, .configMaps, .secrets].contains(self)
    }
  }

  /// Returns an object with only its namespace, name, UID and creation time. Annotations must not
  /// be retained, because `kubectl apply` copies a Secret's data into one.
  public static func identity(of object: JSONValue) -> JSONValue {
    let metadata = AnyKind.Object(value: object).metadata
    let identity = MetaV1.ObjectMeta {
      ($0.namespace, $0.name) = (metadata.namespace, metadata.name)
      ($0.uid, $0.creationTimestamp) = (metadata.uid, metadata.creationTimestamp)
    }
    return ["metadata": identity.value]
  }

  public init(_ collections: [String: [JSONValue]]) { self.collections = collections }

  subscript(collection: Collection) -> [ClusterObject] { objects(at: collection.rawValue) ?? [] }

  func typedObjects<View: ObjectView>(of collection: Collection) -> [View] {
    typedObjects(at: collection.rawValue)
  }

  func typedObjects<View: ObjectView>(at path: String) -> [View] {
    (collections[path] ?? []).map { View(value: $0) }
  }

  func objects(at path: String) -> [ClusterObject]? { collections[path]?.map(ClusterObject.init) }
}

/// An object of any kind, with the metadata that selectors use.
struct ClusterObject {
  let json: JSONValue
  let metadata: MetaV1.ObjectMeta
  let name: String
  let namespace: String
  let labels: [String: String]

  init(_ json: JSONValue) {
    self.json = json
    metadata = AnyKind.Object(value: json).metadata
    (name, namespace, labels) = (metadata.name, metadata.namespace, metadata.labels.dictionary)
  }

  var key: String { "\(namespace)/\(name)" }
  var annotations: [String: String] { metadata.annotations.dictionary }
  var spec: JSONValue { json["spec"] ?? .null }
}

extension MetaV1.ObjectMeta {
  /// The owner reference of the object's controller, or an empty one.
  var controllerOrEmpty: MetaV1.OwnerReference {
    ownerReferences.first { $0.controller == true } ?? .empty
  }
}

extension JSONValue {
  /// Returns the string or integer at this path as a string, or else an empty string.
  func stringAtPath(_ path: String...) -> String {
    let value = value(at: path)
    return value.string ?? value.int64.map { String($0) } ?? ""
  }

  func arrayAtPath(_ path: String...) -> [JSONValue] { value(at: path).array ?? [] }

  private func value(at path: [String]) -> JSONValue { path.reduce(self) { $0[$1] ?? .null } }
}
