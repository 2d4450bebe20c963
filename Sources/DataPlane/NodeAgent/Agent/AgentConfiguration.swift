public import ImageStoreCore
public import NodeAgentCore

/// The startup configuration of a node agent.
public struct AgentConfiguration: Sendable {
  public var node: String
  /// The root directory for the state of the agent and its pod supervisors.
  public var directory: String
  /// The address that the node reports as its InternalIP.
  public var address: String
  public var backoff: RestartBackoff
  /// The executable whose `supervisor-template` subcommand forks the pod supervisors.
  public var executable: String
  /// The settings of the kubelet API port. If nil, the node does not serve logs.
  public var agentPort: AgentPortConfiguration?
  public var runtime = RuntimeClass.process
  /// Whether pods other than static ones may run as host processes.
  public var allowsHostProcesses = true
  /// Several nodes may share this directory.
  public var imageDirectory: String
  /// The path of an optional file with registry mirrors and credentials, in the format of k3s.
  public var registriesFile: String
  public var credentialProviders: CredentialProviders?
  /// The path of the network namespace for image pulls, or nil to use the agent's own.
  public var pullNetwork: String?
  /// The directory of static pod manifests. It does not have to exist.
  public var manifestDirectory: String?
  /// The directory for container logs: nil for the default, empty for the pod directories.
  public var podLogsDirectory: String?
  public var logRotation = LogRotation()
  public var network = NetworkSettings()
  public var eviction = EvictionSettings()
  /// How long the data of a deleted local volume can be recovered.
  public var deletedVolumeRetention = Duration.seconds(86_400)
  public var resources = NodeResourceSettings()
  public var registration = NodeRegistrationSettings()
  public var imageGCPolicy = ImageGCPolicy()
  public var runtimeHandlers = RuntimeHandlers.wellKnown
  /// If nil, pods get no service account tokens and no Events are written.
  public var apiServers: APIServerConnectionSettings?
  /// Whether pods start with an empty service account token while no API server responds.
  public var isAPIServerOptional = false
  /// The TTL of the node's heartbeat lease in the store. It is renewed every third of the TTL.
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

  /// The name of the file that identifies the agent's process while it has a store session.
  public static let sessionName = "session"

  var sessionPath: String { directory + "/" + Self.sessionName }
  var podsDirectory: String { NodeDirectory(directory).podsPath }
  var lockPath: String { directory + "/lock" }
  var leasePath: String { NodeDirectory(directory).leasePath }
}
