import Base
import DeliveryCore
import ImageStoreCore
import JSON
public import KubeClientCore

extension AddOn {
  static let registry = AddOn(
    name: "registry", version: 1, summary: "In-cluster image registry that all nodes can pull from",
    settings: [
      AddOnSetting(
        name: "size", defaultValue: "20Gi",
        help: "size of the volume that stores images; it can only be increased", format: .size),
      AddOnSetting(
        name: "collect-every", defaultValue: "1h",
        help: "interval between garbage collections of unused image data",
        format: .duration.alsoAccepting("never")),
      AddOnSetting(
        name: "keep-untagged", defaultValue: "forever",
        help: "how long an untagged image is retained after its last use",
        format: .duration.alsoAccepting("forever")),
      AddOnSetting(
        name: "push-window", defaultValue: "6h",
        help: "how long uploaded blobs are retained if no manifest refers to them",
        format: .duration),
    ],
    packedPrograms: [
      PackagedHostProgram(name: "docker-registry", package: "docker-registry"),
      PackagedHostProgram(name: "htpasswd", package: "apache2-utils"),
    ]
  ) { RegistryBundle(context: $0).bundle }

  /// The Secret with the credentials for pushing to the registry.
  public static let registrySecret = registryObjectReference("v1", "Secret")
}

private let namespace = "keelson-registry"

private func registryObjectReference(_ apiVersion: String, _ kind: String) -> APIObjectReference {
  APIObjectReference(apiVersion, kind, namespace: namespace, name: "registry")
}

private struct RegistryBundle {
  let context: AddOnContext

  private let labels: JSONValue = ["app.kubernetes.io/name": "registry"]
  private var names: [String] { [ClusterRegistry.name, context.registryAddress] }

  var bundle: AddOnBundle {
    AddOnBundle(
      objects: [
        APIObjectReference("v1", "Namespace", name: namespace).makeObject(), secret, service, claim,
        deployment,
      ], serverNames: names,
      service: (registryObjectReference("v1", "Service"), Int(RegistryServerRole.reader.port)),
      files: ["auth.json": credentials],
      hints: [
        "Push a local image:             keelson image push app:1",
        "Run it on any node:             kubectl run app --image \(ClusterRegistry.name)/app:1",
        "Use skopeo, docker or buildah:  keelson help registry",
      ])
  }

  /// The registry credentials, in the format that Docker, skopeo and buildah read.
  private var credentials: String {
    let login: JSONValue = [
      "auth": .string(Base64.encode(Bytes("\(RegistryServerRole.user):\(context.password)")))
    ]
    let logins = JSONObject(names.map { .init(name: $0, value: login) })
    return (["auths": .object(logins)] as JSONValue).text()
  }

  private var secret: JSONValue {
    let data = [".dockerconfigjson": credentials, "password": context.password]
    return AddOn.registrySecret.makeObject([
      "type": "kubernetes.io/dockerconfigjson",
      "data": JSONValue(stringMap: data.mapValues { Base64.encode(Bytes($0)) }),
    ])
  }

  private var service: JSONValue {
    let ports: JSONValue = [
      ["name": "https", "port": 443, "targetPort": .integer(RegistryServerRole.writer.port)],
      ["name": "pull", "port": .integer(RegistryServerRole.reader.port)],
      ["name": "control", "port": .integer(RegistryServerRole.controlPort)],
    ]
    return registryObjectReference("v1", "Service").makeObject([
      "spec": ["clusterIP": .string(context.registryAddress), "selector": labels, "ports": ports]
    ])
  }

  private var claim: JSONValue {
    let resources: JSONValue = ["requests": ["storage": .string(context["size"])]]
    return registryObjectReference("v1", "PersistentVolumeClaim").makeObject([
      "spec": ["accessModes": ["ReadWriteOnce"], "resources": resources]
    ])
  }

  private var deployment: JSONValue {
    // The image name never changes, so an annotation with the image digest triggers a rollout when
    // the image changes.
    let annotations: JSONValue = ["keelson.dev/image-digest": .string(context.image.digest)]
    return registryObjectReference("apps/v1", "Deployment").makeObject([
      "spec": [
        "replicas": 1, "strategy": ["type": "Recreate"], "selector": ["matchLabels": labels],
        "template": ["metadata": ["labels": labels, "annotations": annotations], "spec": pod],
      ]
    ])
  }

  /// The pod spec. The pod is pinned to the host that has its image and its certificate.
  private var pod: JSONValue {
    [
      "nodeSelector": ["kubernetes.io/hostname": .string(context.nodes.first ?? "")],
      "tolerations": [["key": "node-role.kubernetes.io/control-plane", "operator": "Exists"]],
      "priorityClassName": "system-cluster-critical", "automountServiceAccountToken": false,
      "containers": [container],
      "volumes": [
        ["name": "storage", "persistentVolumeClaim": ["claimName": "registry"]],
        [
          "name": "tls",
          "hostPath": ["path": .string(context.certificateDirectory), "type": "Directory"],
        ],
        ["name": "secret", "secret": ["secretName": "registry"]],
        ["name": "scratch", "emptyDir": ["medium": "Memory"]],
      ],
    ]
  }

  private var container: JSONValue {
    let flags = ["collect-every", "keep-untagged", "push-window"]
      .filter { Duration(goText: context[$0]) != nil }.map { "--\($0)=\(context[$0])" }
    let command = [context.image.keelson, "registry", "serve"] + flags
    return [
      "name": "registry", "image": .string(context.image.name), "imagePullPolicy": "Never",
      "command": .stringArray(command),
      "resources": ["requests": ["cpu": "10m", "memory": "64Mi"]],
      // Use only a startup probe, because a periodic probe would fail while garbage collection
      // pauses the writer process.
      "startupProbe": [
        "httpGet": ["scheme": "HTTPS", "port": .integer(RegistryServerRole.writer.port)],
        "periodSeconds": 1, "failureThreshold": 600,
      ],
      "securityContext": [
        "readOnlyRootFilesystem": true, "allowPrivilegeEscalation": false,
        "capabilities": ["drop": ["ALL"]],
      ],
      "volumeMounts": [
        ["name": "storage", "mountPath": .string(RegistryMountPaths.storage)],
        ["name": "tls", "mountPath": .string(RegistryMountPaths.certificates), "readOnly": true],
        ["name": "secret", "mountPath": .string(RegistryMountPaths.secret)],
        ["name": "scratch", "mountPath": .string(RegistryMountPaths.scratch)],
      ],
    ]
  }
}
