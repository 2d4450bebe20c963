import Objects
public import Base

/// What the agent knows of a container beside the process that its pod's supervisor runs.
public struct ContainerTraits: Equatable, Sendable {
  /// The image as the pod names it.
  public var image = ""
  /// It is an OCI container, not a process of the host.
  public var isOCIContainer = false
  /// A client waits for the pod to be ready in order to attach, and no end of the pod would relieve
  /// it: that is `kubectl run -i` without `--restart`.
  public var isAwaitedByClient = false
  /// An init container with `restartPolicy: Always`: it goes on beside the others.
  public var isSidecar = false
  /// Overrides the pod's policy.
  var restartPolicy: Pod.RestartPolicy?
  var restartRules: [CoreV1.ContainerRestartRule] = []
  /// Until it has succeeded, no other probe is asked.
  @IndirectOptional public var startup: Probe?
  @IndirectOptional public var readiness: Probe?
  @IndirectOptional public var liveness: Probe?
  /// Why its liveness probe cannot be asked. The container runs without one, as under the kubelet.
  public var livenessError: String?
  /// Done once the container has begun; it is ready only afterwards.
  @IndirectOptional public var postStart: ContainerAction?
  /// Done before the container is told to end, within its grace period.
  @IndirectOptional public var preStop: ContainerAction?

  public init() {}
}

/// core/v1 Probe; the values by default are Kubernetes'.
public struct Probe: Equatable, Sendable {
  public var action: ContainerAction
  public var initialDelaySeconds = 0
  public var periodSeconds = 10
  public var timeoutSeconds = 1
  /// In a row, until the opposite of what was true counts.
  public var successThreshold = 1
  public var failureThreshold = 3
  /// Replaces the pod's grace period where this probe ends the container.
  public var graceSeconds: Int?

  public init(_ action: ContainerAction) {
    self.action = action
  }
}

/// What can be done to a container from outside (core/v1 ProbeHandler, LifecycleHandler).
public enum ContainerAction: Hashable, Sendable {
  /// Look whether the process runs, and what it does.
  case inspect(ProcessIdentity)
  /// Run a command as the container's own process is run; it succeeds with code 0.
  case exec([String])
  /// Succeeds with a status from 200 to 399.
  case httpGet(HTTPGet)
  /// Succeeds once connected. An empty host is the pod's own address.
  case tcpSocket(host: String, port: Int)
  /// Asks grpc.health.v1.Health/Check at the pod's own address.
  case grpc(port: Int, service: String)
  case sleep(seconds: Int)

  /// core/v1 HTTPGetAction.
  public struct HTTPGet: Hashable, Sendable {
    public var isSecure = false
    /// Empty: the pod's own address.
    public var host = ""
    public var port: Int
    public var path = "/"
    public var headers: [EnvironmentVariable] = []

    public init(port: Int) {
      self.port = port
    }
  }
}
