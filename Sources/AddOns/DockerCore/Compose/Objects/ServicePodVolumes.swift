import Base
import JSON
import KubeClientCore
import Objects

/// The `volumes` of a service's pod, and the `volumeMounts` of its container.
struct ServicePodVolumes {
  private(set) var volumes: [JSONValue] = []
  private(set) var mounts: [JSONValue] = []
  private var annotationEntries: [String: [String]] = [:]

  /// The pod annotations that are not worth replacing the containers of a stored workload for.
  static let optionalAnnotations = [
    DockerCompatibility.containerVolumesAnnotation, DockerCompatibility.fileOwnersAnnotation,
    DockerCompatibility.sharedVolumesAnnotation, DockerCompatibility.unsetVariablesAnnotation,
  ]

  static let indexVariable = "KEELSON_REPLICA"

  init(_ service: Service) {
    for mount in service.mounts {
      var (key, subpath) = ("subPath", mount.subpath)
      let suffix = subpath.map { "/" + $0 } ?? ""
      if service.isMountedPerReplica(mount) {
        key = "subPathExpr"
        subpath = "$(\(Self.indexVariable))" + ProjectTranslation.escapingVariables(suffix)
      } else if mount.volume?.hasReplicaDirectories == true {
        subpath = "0" + suffix
      }
      let device = mount.deviceAccess.map {
        "\(DockerCompatibility.deviceVolumePrefix)\($0)-\(KubernetesNames.shortChecksum(mount.target))"
      }
      var name = device ?? mount.volume?.claimName ?? Self.volumeName(for: mount.target)
      if case .sharedMemory(let volume, _) = mount.source, !service.omitsOptionalAnnotations {
        name = Self.volumeName(for: volume)
        annotationEntries[DockerCompatibility.sharedVolumesAnnotation, default: []].append(name)
      } else if case .memory = mount.source, !service.omitsOptionalAnnotations {
        annotationEntries[DockerCompatibility.containerVolumesAnnotation, default: []].append(name)
      }
      addVolume(
        Self.volumeSource(mount.source), named: name,
        mount: [
          "mountPath": .string(mount.target), "readOnly": .trueOrNull(mount.isReadOnly),
          key: .optionalString(subpath), "mountPropagation": .optionalString(mount.propagation),
        ])
    }
    for file in service.files {
      let (kind, key) = file.object.isSecret ? ("secret", "secretName") : ("configMap", "name")
      let name = Self.volumeName(for: file.target)
      let mode = service.omitsOptionalAnnotations ? file.modeWithoutOwner : file.mode
      if let (user, group) = file.owner, !service.omitsOptionalAnnotations {
        annotationEntries[DockerCompatibility.fileOwnersAnnotation, default: []]
          .append("\(name)=\(user):\(group)")
      }
      addVolume(
        [kind: [key: .string(file.object.name), "defaultMode": .integer(mode)]], named: name,
        mount: [
          "mountPath": .string(file.target), "readOnly": true,
          "subPath": .string(FileObjectReference.key),
        ])
    }
  }

  /// The pod annotations with the settings that volumes do not have in Kubernetes.
  var annotations: [String: String] { annotationEntries.mapValues { $0.joined(separator: " ") } }

  private mutating func addVolume(_ source: JSONValue, named name: String, mount: JSONValue) {
    let named: JSONValue = ["name": .string(name)]
    let volume = named.merging(source)
    if !volumes.contains(volume) { volumes.append(volume) }
    mounts.append(named.merging(mount))
  }

  private static func volumeName(for target: String) -> String {
    KubernetesNames.dnsLabel(
      "\(target.split(byte: "/").last ?? "root")-\(KubernetesNames.shortChecksum(target))")
  }

  private static func volumeSource(_ source: Mount.Source) -> JSONValue {
    switch source {
    case .volume(let volume): ["persistentVolumeClaim": ["claimName": .string(volume.claimName)]]
    case .host(let path, _): ["hostPath": ["path": .string(path)]]
    case .image(let name): ["image": ["reference": .string(name), "pullPolicy": "IfNotPresent"]]
    case .memory(let bytesMax), .sharedMemory(_, let bytesMax):
      ["emptyDir": ["medium": "Memory", "sizeLimit": bytesMax.map(JSONValue.quantity) ?? .null]]
    case .scratch: ["emptyDir": [:]]
    }
  }
}

extension JSONValue {
  /// Whether this workload's pods have one of `ServicePodVolumes.optionalAnnotations`.
  var hasOptionalPodAnnotations: Bool {
    ServicePodVolumes.optionalAnnotations.contains { at("spec", "template").annotation($0) != nil }
  }
}
