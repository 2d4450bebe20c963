public import JSON
public import KubeClientCore

/// The objects with which `keelson app new` runs one image and routes requests to it.
public struct AppManifests: Sendable {
  public let name: String
  public let namespace: String
  /// The application's port. If it is nil, neither a Service nor an Ingress is created.
  public var port: UInt16?
  /// The host name that an Ingress routes to the application. Without one, a node port is used.
  public var host: String?
  public var variables: [String: String] = [:]
  /// The name of the source directory. Names such as `my_app` and `my-app` give the same `name`.
  public var directoryName: String?

  public static let directoryAnnotation = "keelson.dev/source-directory"
  public static let manager = "keelson-app"
  private static let managerLabel = "app.kubernetes.io/managed-by"

  public init(name: String, namespace: String) {
    self.name = name
    self.namespace = namespace
  }

  /// Converts a directory name to a valid Service name. The result is empty if the name has no
  /// letter.
  public static func serviceName(from text: String) -> String {
    let words = text.lowercased().drop { !$0.isASCII || !$0.isLetter }.prefix(63)
      .split { !$0.isASCII || !($0.isLetter || $0.isNumber) }
    return words.joined(separator: "-")
  }

  /// Returns whether `keelson app new` created the object, and may therefore change it.
  public static func isManagedObject(_ object: JSONValue) -> Bool {
    object.label(managerLabel) == manager
  }

  public var deployment: APIObjectReference { objectReference("apps/v1", "Deployment") }
  /// The Rollout, which exists only after the user has set a strategy on the Deployment.
  public var rollout: APIObjectReference { objectReference("keelson.dev/v1", "Rollout") }
  public var service: APIObjectReference { objectReference("v1", "Service") }
  public var ingress: APIObjectReference { objectReference("networking.k8s.io/v1", "Ingress") }

  public func applyWrites(image: String) -> [APIWrite] {
    let pod: JSONValue = [
      "metadata": ["labels": labels], "spec": ["containers": [containerSpec(image: image)]],
    ]
    var writes = [applyWrite(deployment, ["selector": ["matchLabels": labels], "template": pod])]
    guard port != nil else { return writes }
    let ports: JSONValue = [["name": "http", "port": 80, "targetPort": "http"]]
    let type: JSONValue = host == nil ? "NodePort" : "ClusterIP"
    writes.append(applyWrite(service, ["type": type, "selector": labels, "ports": ports]))
    guard let host else { return writes }
    let backend: JSONValue = ["service": ["name": .string(name), "port": ["name": "http"]]]
    let path: JSONValue = ["path": "/", "pathType": "Prefix", "backend": backend]
    return writes + [
      applyWrite(ingress, ["rules": [["host": .string(host), "http": ["paths": [path]]]]])
    ]
  }

  private var labels: JSONValue { ["app": .string(name)] }

  private func containerSpec(image: String) -> JSONValue {
    let container: JSONValue = [
      "name": .string(name), "image": .string(image), "env": JSONValue(variables: variables),
    ]
    guard let port else { return container }
    return container.merging([
      "ports": [["name": "http", "containerPort": .integer(Int64(port))]],
      "readinessProbe": ["tcpSocket": ["port": "http"], "periodSeconds": 1],
    ])
  }

  private func objectReference(_ apiVersion: String, _ kind: String) -> APIObjectReference {
    APIObjectReference(apiVersion, kind, namespace: namespace, name: name)
  }

  private func applyWrite(_ address: APIObjectReference, _ spec: JSONValue) -> APIWrite {
    let labels = labels.merging([Self.managerLabel: .string(Self.manager)])
    var metadata: JSONValue = ["labels": labels]
    if let directoryName {
      metadata = metadata.merging([
        "annotations": [Self.directoryAnnotation: .string(directoryName)]
      ])
    }
    return .apply(address, ["metadata": metadata, "spec": spec], manager: Self.manager)
  }
}
