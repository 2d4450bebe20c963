import Objects

/// The labels and annotations that identify a project's objects.
public enum ComposeMetadata {
  /// The label on every object of a project.
  public static let project = "compose.keelson.dev/project"
  public static let service = DockerCompatibility.serviceLabel
  /// The label of a workload and its pods that changes whenever the pods must be replaced.
  static let version = "compose.keelson.dev/version"
  /// The annotation with the project's name as written. Different names can map to one namespace.
  static let projectName = "compose.keelson.dev/project-name"
  /// The annotation with the name of a volume or service as written.
  static let name = "compose.keelson.dev/name"
  /// A workload annotation that lists the image's `VOLUME` paths, as a JSON array.
  static let imageVolumes = "compose.keelson.dev/image-volumes"
  /// A workload annotation that holds the image's health check, as JSON.
  static let imageHealthCheck = "compose.keelson.dev/image-healthcheck"
  /// A workload annotation that holds the number of seconds for which the health check may fail.
  static let healthSeconds = "compose.keelson.dev/health-seconds"
  /// A workload annotation that lists the service's required dependencies, as a JSON object.
  static let dependencies = "compose.keelson.dev/depends-on"
  /// A workload annotation that lists the services whose restart also restarts this workload. The
  /// names are separated by spaces.
  static let restartsWith = "compose.keelson.dev/restarts-with"
  static let configuration = "compose.keelson.dev/configuration"
  /// The label of a namespace whose pods may have static addresses and shared Linux namespaces.
  public static let sharing = "keelson.dev/allow-pod-sharing"
  /// The annotation of a pod that decides which replica is removed first.
  static let deletionCost = "controller.kubernetes.io/pod-deletion-cost"
  /// The label of a placeholder pod, which preserves a stopped service's container files. Its value
  /// is the service's name.
  static let placeholder = "compose.keelson.dev/placeholder"
  /// The annotation of a placeholder pod that holds a copy of the workload while a command replaces
  /// the workload.
  static let savedWorkload = "compose.keelson.dev/saved-workload"
  /// The annotation of a workload whose service has `restart: always` or `unless-stopped`.
  static let restarts = "compose.keelson.dev/restarts"
  /// An annotation that marks a workload as stopped, and holds its replica count and exit codes.
  static let stopped = "compose.keelson.dev/stopped"
  /// A workload annotation with the name of its containers, in which `#` stands for the number.
  static let containerName = "compose.keelson.dev/container-name"
  /// A workload annotation with the labels that Docker would give its containers, as JSON.
  static let containerLabels = "compose.keelson.dev/container-labels"
  /// A pod annotation with a digest of the service's lifecycle hooks.
  static let hooks = "compose.keelson.dev/hooks"
  /// The label of a pod that runs a `pre_start` hook.
  public static let hook = "compose.keelson.dev/hook"
  /// The annotation of a paused pod. It holds the runtime's container ID, so that it does not apply
  /// after a restart.
  static let paused = "compose.keelson.dev/paused"
  /// The annotation of a workload for which a newer image was pulled.
  static let outdated = "compose.keelson.dev/outdated"
  /// The annotation of a workload of `compose run`, with the name of the original service.
  static let oneOff = "compose.keelson.dev/one-off"
  /// The label of an anonymous volume's claim. It names the service. Stored format: it may be
  /// empty.
  static let anonymous = "compose.keelson.dev/anonymous"
  /// The annotation of a claim that has a directory for each replica.
  static let replicaDirectories = "compose.keelson.dev/replica-directories"
  /// The annotation of a claim that has been initialized from an image's files.
  public static let seeded = "compose.keelson.dev/seeded"
  /// The annotation with a volume's name in all projects. Only on a PersistentVolume does it let
  /// other projects use the volume, because any editor of a namespace can set it on a claim.
  static let volumeName = "compose.keelson.dev/volume-name"
  /// The annotation of a claim with the StorageClass that the volume's `driver` names.
  static let volumeDriver = "compose.keelson.dev/volume-driver"
  /// The annotation with the reclaim policy that a PersistentVolume had before it was shared.
  static let reclaimPolicy = "compose.keelson.dev/reclaim-policy"
  /// The label of a claim for an NFS or external volume. Deleting the claim deletes no data.
  static let reference = "compose.keelson.dev/reference"
  /// A pod annotation that holds a digest of the pod's secrets and configs.
  static let files = "compose.keelson.dev/files"

  /// The prefix of the label of a network's pods. The network's key in the Compose file follows.
  static let networkPrefix = "network.compose.keelson.dev/"

  /// Returns a network's name as it appears in labels.
  static func sharedNetworkName(_ name: String) -> String {
    // Use the original name if it is a valid key, because Docker distinguishes `a_b` from `a-b`.
    KubernetesNames.isAnnotationKey(name) && !name.contains("/")
      ? name : KubernetesNames.dnsLabel(name)
  }

  /// Returns the label of the namespaces that are members of a network. Its value is the network's
  /// key in that namespace.
  static func sharedNetworkLabel(_ name: String) -> String {
    DockerCompatibility.sharedNetworkPrefix + sharedNetworkName(name)
  }

  static func networkLabel(_ key: String) -> String {
    networkPrefix + KubernetesNames.dnsLabel(key)
  }
}
