public import ImageStoreCore
public import NodeAgentCore

/// What one node agent is told at its start.
public struct AgentConfiguration: Sendable {
  public var node: String
  /// Everything the agent and its pods' supervisors keep lies below it.
  public var directory: String
  /// What the node reports as its InternalIP.
  public var address: String
  public var backoff: RestartBackoff
  /// The program whose `pod-supervisor` is started for each pod.
  public var executable: String
  /// Nil: the node serves no logs.
  public var agentPort: AgentPortConfiguration?
  /// The class of pods that choose none.
  public var runtime = RuntimeClass.process
  /// Whether pods other than static ones may run as host processes.
  public var allowsHostProcesses = true
  /// Several nodes may share it.
  public var imageDirectory: String
  /// Mirrors and credentials of registries, in the form of k3s. The file need not exist.
  public var registriesFile: String
  public var credentialProviders: CredentialProviders?
  /// The file of the network namespace from which images are pulled; nil for the agent's own.
  public var pullNetwork: String?
  /// The manifests of static pods lie here. The folder need not exist.
  public var manifestDirectory: String?
  /// The directory for container logs. Nil selects the default, and an empty path selects the pod
  /// directories.
  public var podLogsDirectory: String?
  public var logRotation = LogRotation()
  public var network = NetworkSettings()
  public var eviction = EvictionSettings()
  /// How long the data of a deleted local volume can be recovered.
  public var deletedVolumeRetention = Duration.seconds(86_400)
  public var resources = NodeResources()
  public var registration = NodeRegistration()
  public var imageCollection = ImageCollectionPolicy()
  public var runtimeHandlers = RuntimeHandlers.wellKnown
  /// Without them pods get no tokens, and no Events are written.
  public var apiServers: APIServers?
  /// Whether pods start with an empty service account token while no API server responds.
  public var isAPIServerOptional = false
  /// Without a renewal for this long the store drops the heartbeat; renewed each third of it.
  public var leaseSeconds: Int64 = 10

  public init(
    node: String, directory: String, address: String, backoff: RestartBackoff = RestartBackoff(),
    executable: String
  ) {
    self.node = node
    self.directory = directory
    self.address = address
    self.backoff = backoff
    self.executable = executable
    imageDirectory = directory + "/images"
    registriesFile = directory + "/registries.yaml"
  }

  /// Names the agent's process while it has a session with the store.
  public static let sessionName = "session"

  var sessionPath: String { directory + "/" + Self.sessionName }
  var podsDirectory: String { NodeDirectory(directory).podsPath }
  var lockPath: String { directory + "/lock" }
  var leasePath: String { NodeDirectory(directory).leasePath }
}
