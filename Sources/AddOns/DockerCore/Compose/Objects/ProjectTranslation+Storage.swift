import Base
public import JSON
import KubeClientCore
import Objects

extension ProjectTranslation {
  var volumes: [ComposeVolume] {
    (project.services.flatMap(\.mounts).compactMap(\.volume) + additionalVolumes)
      .distinct(by: \.claimName)
  }

  /// Whether a volume may be shared with other projects, which anonymous volumes never are.
  public var hasNamedVolumes: Bool { volumes.contains { $0.owner == nil } }

  /// The StorageClasses that the volumes' drivers name, each with the location of a volume.
  public var storageClasses: [(name: String, location: String)] {
    volumes.compactMap { volume in volume.storageClass.map { ($0, volume.location) } }
  }

  public var sharesMemory: Bool {
    project.services.flatMap(\.mounts).contains {
      if case .sharedMemory = $0.source { true } else { false }
    }
  }

  public var claims: [JSONValue] { volumes.filter { !$0.isExternal }.map(claim) }

  func claim(of volume: ComposeVolume) -> JSONValue {
    var labels = projectLabels
    labels[ComposeMetadata.anonymous] = volume.owner
    var annotations = volume.labels.merging(nameAnnotations(volume.name)) { $1 }
    annotations[ComposeMetadata.volumeName] = volume.hasExplicitName ? volume.name : nil
    annotations[ComposeMetadata.volumeDriver] = volume.storageClass
    if volume.hasReplicaDirectories { annotations[ComposeMetadata.replicaDirectories] = "true" }
    var spec: JSONValue = [
      "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": .string(volumeSize)]],
    ]
    var isUnlimited = hasUnlimitedVolumes
    switch volume.storage {
    case .defaultClass: break
    case .storageClass(let name, let bytes):
      spec[at: "storageClassName"] = .string(name)
      if let bytes { spec[at: "resources.requests.storage"] = .quantity(bytes: bytes) }
      isUnlimited = isUnlimited && bytes == nil
    case .nfs:
      spec = spec.merging([
        "accessModes": ["ReadWriteMany"], "storageClassName": "",
        "volumeName": .string(staticVolumeName(of: volume)),
      ])
      (labels[ComposeMetadata.reference], isUnlimited) = ("", false)
    }
    if isUnlimited { annotations[DesiredVolumeState.unlimitedAnnotation] = "true" }
    return makeObject(
      "v1", "PersistentVolumeClaim", named: volume.claimName, labels: labels,
      ["metadata": ["annotations": .dictionary(annotations)], "spec": spec])
  }

  var nfsVolumes: [JSONValue] { volumes.compactMap(nfsVolume) }

  /// Returns the PersistentVolume of an NFS volume. A pod's own `nfs` volume has no mount options.
  func nfsVolume(of volume: ComposeVolume) -> JSONValue? {
    guard case .nfs(let export) = volume.storage else { return .none }
    return staticVolume(of: volume, for: claim(of: volume), location: export.spec)
  }

  /// Returns a PersistentVolume that only this claim can bind, and that never deletes data.
  func staticVolume(of volume: ComposeVolume, for claim: JSONValue, location: JSONValue)
    -> JSONValue
  {
    let spec: JSONValue = [
      "accessModes": claim.at("spec", "accessModes"),
      "capacity": claim.at("spec", "resources", "requests"),
      "persistentVolumeReclaimPolicy": "Retain",
      "claimRef": ["namespace": .string(namespace), "name": .string(volume.claimName)],
    ]
    return APIObjectReference("v1", "PersistentVolume", name: staticVolumeName(of: volume))
      .makeObject([
        "metadata": ["labels": .dictionary(projectLabels)], "spec": spec.merging(location),
      ])
  }

  func staticVolumeName(of volume: ComposeVolume) -> String { "\(namespace).\(volume.claimName)" }

  /// The Secrets and ConfigMaps whose contents are known.
  public var fileObjects: [JSONValue] {
    files.sorted { ($0.key.kind, $0.key.name) < ($1.key.kind, $1.key.name) }.map { file, bytes in
      let text = file.isSecret ? nil : bytes.utf8
      let section = file.isSecret || text != nil ? "data" : "binaryData"
      return makeObject(
        "v1", file.kind, named: file.name, labels: projectLabels,
        [section: [FileObjectReference.key: .string(text ?? Base64.encode(bytes))]])
    }
  }

  /// Returns a pod that initializes empty volumes with the image's files at their mount paths.
  /// Docker does this automatically, but Kubernetes does not.
  ///
  /// It is a separate pod, because an init container would prevent an image without a shell from
  /// ever starting.
  public func volumeInitializationPod(of service: Service, for mounts: [Mount]) -> JSONValue {
    // A partial copy is removed, because the next attempt skips a volume that has files. Only the
    // image's names are removed, and nothing if `ls` cannot have shown that the volume was empty.
    let script = """
      while [ $# -gt 0 ]; do
        if [ -d "$1" ] && [ -z "`ls -A "$2"`" ]; then
          cp -a "$1/." "$2" || {
            code=$?
            ls -A "$2" > /dev/null &&
              for file in "$1"/* "$1"/.[!.]* "$1"/..?*; do rm -rf "$2/${file##*/}"; done
            exit $code
          }
        fi
        shift 2
      done
      """
    var seeder = service
    seeder.files = []
    seeder.mounts = []
    var pairs: [String] = []
    for mount in mounts {
      let root = "/.seed/\(seeder.mounts.count)"
      guard var volume = mount.volume else {
        pairs += [Self.escapingVariables(mount.target), root]
        seeder.mounts.append(Mount(source: mount.source, target: root))
        continue
      }
      let replicas =
        service.isMountedPerReplica(mount) ? mount.seededReplicas..<service.replicas : 0..<1
      let directories = volume.hasReplicaDirectories ? replicas.map { "\(root)/\($0)" } : [root]
      if mount.copiesImage {
        pairs += directories.flatMap { [Self.escapingVariables(mount.target), $0] }
      }
      // The pod that initializes the volume mounts the entire claim, not the directory of one
      // replica.
      volume.hasReplicaDirectories = false
      seeder.mounts.append(Mount(source: .volume(volume), target: root))
    }
    let storage = ServicePodVolumes(seeder)
    let container: JSONValue = [
      "name": "seed", "image": .string(image(of: service)), "imagePullPolicy": "IfNotPresent",
      "command": .stringArray(["sh", "-c", script, "seed"] + pairs),
      "securityContext": ["runAsUser": 0], "volumeMounts": .array(storage.mounts),
    ]
    let spec: JSONValue = [
      "containers": [container], "volumes": .array(storage.volumes), "restartPolicy": "Never",
      "nodeSelector": nodeSelector, "automountServiceAccountToken": false, "affinity": seedAffinity,
    ]
    return makeObject(
      "v1", "Pod", named: "\(service.objectName)-seed", labels: projectLabels, ["spec": spec])
  }
}
