import Base
public import JSON
import KubeClientCore
import Objects

extension ProjectTranslation {
  var volumes: [ComposeVolume] {
    project.services.flatMap(\.mounts).compactMap(\.volume).distinct(by: \.claimName)
  }

  public var claims: [JSONValue] {
    volumes.filter { !$0.isExternal }.map { volume in
      var labels = projectLabels
      labels[ComposeMetadata.anonymous] = volume.owner
      var annotations = volume.labels.merging(nameAnnotations(volume.name)) { $1 }
      if volume.hasReplicaDirectories { annotations[ComposeMetadata.replicaDirectories] = "true" }
      if hasUnlimitedVolumes { annotations[DesiredVolumeState.unlimitedAnnotation] = "true" }
      let fields: JSONValue = [
        "metadata": .omittingEmpty(["annotations": .dictionary(annotations)]),
        "spec": [
          "accessModes": ["ReadWriteOnce"],
          "resources": ["requests": ["storage": .string(volumeSize)]],
        ],
      ]
      return makeObject(
        "v1", "PersistentVolumeClaim", named: volume.claimName, labels: labels, fields)
    }
  }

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
    let script = """
      while [ $# -gt 0 ]; do
        if [ -d "$1" ] && [ -z "`ls -A "$2"`" ]; then cp -a "$1/." "$2" || exit; fi
        shift 2
      done
      """
    var seeder = service
    seeder.files = []
    seeder.mounts = []
    var pairs: [String] = []
    for mount in mounts {
      guard var volume = mount.volume else { continue }
      let root = "/.seed/\(seeder.mounts.count)"
      let replicas =
        service.isMountedPerReplica(mount) ? mount.seededReplicas..<service.replicas : 0..<1
      let directories = volume.hasReplicaDirectories ? replicas.map { "\(root)/\($0)" } : [root]
      pairs += directories.flatMap { [Self.escapingVariables(mount.target), $0] }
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
