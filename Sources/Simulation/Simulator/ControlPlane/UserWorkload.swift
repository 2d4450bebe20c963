import JSON
import Objects

/// The desired state of a Deployment or ReplicaSet of the simulated user.
struct UserWorkload: Hashable {
  let kind: Kind
  let namespace: String
  let name: String
  var replicas = 1
  /// The version of the template's image. A new value causes a rollout, and an earlier one a
  /// rollback.
  var version = 1
  var isPaused = false
  var strategy = Strategy.rolling(surge: 1, unavailable: 0)

  enum Strategy: Hashable {
    case rolling(surge: Int, unavailable: Int)
    case recreate
  }

  var key: ObjectKey { ObjectKey(kind, namespace: namespace, name: name) }

  var json: JSONObject {
    var object = AppsV1.Deployment { ($0.apiVersion, $0.kind) = (kind.apiVersion, kind.name) }
    (object.metadata.name, object.metadata.namespace) = (name, namespace)
    object.metadata.labels["app"] = name
    object.spec = spec
    return object.json
  }

  private var spec: AppsV1.DeploymentSpec {
    var spec = AppsV1.DeploymentSpec {
      ($0.replicas, $0.selector) = (Int64(replicas), .init(app: name))
    }
    spec.template.metadata.labels["app"] = name
    spec.template.spec = Self.podSpec(image: "app:v\(version)")
    guard kind == .deployment else { return spec }
    // `applyDesiredFields` copies only the fields that are present, so false must be explicit.
    spec.json["paused"] = .bool(isPaused)
    spec.revisionHistoryLimit = 2
    switch strategy {
    case .recreate: spec.strategy.type = "Recreate"
    case .rolling(let surge, let unavailable):
      spec.strategy.type = "RollingUpdate"
      spec.strategy.rollingUpdate = .init {
        ($0.maxSurge, $0.maxUnavailable) = (.int(Int32(surge)), .int(Int32(unavailable)))
      }
    }
    return spec
  }

  /// Writes the desired fields into a stored spec and leaves the others unchanged.
  func applyDesiredFields(_ stored: inout AnyKind.Workload) {
    for member in spec.json.members where kind == .deployment || member.name == "replicas" {
      stored.spec.json[member.name] = member.value
    }
  }

  func selects(_ pod: StoredObject) -> Bool {
    pod.meta.namespace == namespace && pod.meta.labels["app"] == name
  }

  static func podSpec(image: String) -> CoreV1.PodSpec {
    let toleration = { (key: String) -> JSONValue in
      [
        "key": .string("node.kubernetes.io/\(key)"), "operator": "Exists", "effect": "NoExecute",
        "tolerationSeconds": 4,
      ]
    }
    let spec: JSONValue = [
      "terminationGracePeriodSeconds": 2,
      "tolerations": [toleration("not-ready"), toleration("unreachable")],
      "containers": [
        [
          "name": "app", "image": .string(image), "command": ["/bin/app"],
          "resources": ["requests": ["cpu": "50m", "memory": "16Mi"]],
        ]
      ],
    ]
    return CoreV1.PodSpec(value: spec)
  }
}

extension ObjectKey {
  /// Returns the key of an object in the `default` namespace.
  static func inDefault(_ kind: Kind, _ name: String) -> ObjectKey {
    ObjectKey(kind, namespace: "default", name: name)
  }
}

extension MetaV1.LabelSelector {
  init(app: String) { self.init { $0.matchLabels["app"] = app } }
}
