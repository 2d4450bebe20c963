import Base
import JSON
import KubeClientCore
import Objects

/// The `volumes` of a service's pod, and the `volumeMounts` of its container.
struct ServicePodVolumes {
  private(set) var volumes: [JSONValue] = []
  private(set) var mounts: [JSONValue] = []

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
      addVolume(
        Self.volumeSource(mount.source),
        named: device ?? mount.volume?.claimName ?? Self.volumeName(for: mount.target),
        mount: [
          "mountPath": .string(mount.target), "readOnly": .trueOrNull(mount.isReadOnly),
          key: .optionalString(subpath), "mountPropagation": .optionalString(mount.propagation),
        ])
    }
    for file in service.files {
      let (kind, key) = file.object.isSecret ? ("secret", "secretName") : ("configMap", "name")
      addVolume(
        [kind: [key: .string(file.object.name), "defaultMode": .integer(file.mode)]],
        named: Self.volumeName(for: file.target),
        mount: [
          "mountPath": .string(file.target), "readOnly": true,
          "subPath": .string(FileObjectReference.key),
        ])
    }
  }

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
    case .memory(let bytesMax):
      ["emptyDir": ["medium": "Memory", "sizeLimit": bytesMax.map(JSONValue.quantity) ?? .null]]
    case .scratch: ["emptyDir": [:]]
    }
  }
}
