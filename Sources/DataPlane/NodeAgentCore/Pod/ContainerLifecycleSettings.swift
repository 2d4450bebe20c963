import Objects
public import Base

/// The container settings that the node agent handles itself: probes, hooks and restart rules.
public struct ContainerLifecycleSettings: Equatable, Sendable {
  /// The image as specified in the pod.
  public var image = ""
  public var isOCIContainer = false
  /// Whether a client waits for readiness in order to attach, as `kubectl run -i` does without
  /// `--restart`. Such a pod never terminates, so the client waits forever unless it becomes ready.
  public var isAwaitedByClient = false
  /// Whether this is an init container with `restartPolicy: Always`.
  public var isSidecar = false
  /// Overrides the pod's policy.
  var restartPolicy: Pod.RestartPolicy?
  var restartRules: [CoreV1.ContainerRestartRule] = []
  /// No other probe runs until the startup probe has succeeded.
  @IndirectOptional public var startup: Probe?
  @IndirectOptional public var readiness: Probe?
  @IndirectOptional public var liveness: Probe?
  /// Why the liveness probe is invalid. The container then runs without one, as in the kubelet.
  public var livenessError: String?
  /// Runs after the container has started. The container is ready only afterwards.
  @IndirectOptional public var postStart: ContainerAction?
  /// Runs before the container gets its stop signal, within its grace period.
  @IndirectOptional public var preStop: ContainerAction?

  public init() {}
}

/// A core/v1 Probe, with the defaults of Kubernetes.
public struct Probe: Equatable, Sendable {
  public var action: ContainerAction
  public var initialDelaySeconds = 0
  public var periodSeconds = 10
  public var timeoutSeconds = 1
  /// The number of consecutive results that changes the probe's state.
  public var successThreshold = 1
  public var failureThreshold = 3
  /// Overrides the pod's grace period if this probe stops the container.
  public var graceSeconds: Int?

  public init(_ action: ContainerAction) {
    self.action = action
  }
}

/// The action of a probe or a hook (core/v1 ProbeHandler, LifecycleHandler).
public enum ContainerAction: Hashable, Sendable {
  /// Checks whether the process is running, and reads its scheduling state.
  case inspect(ProcessIdentity)
  /// Runs a command like the container's main process. Succeeds with exit code 0.
  case exec([String])
  /// Succeeds with a status from 200 to 399.
  case httpGet(HTTPGet)
  /// Succeeds once connected. An empty host means the pod's address.
  case tcpSocket(host: String, port: Int)
  /// Calls grpc.health.v1.Health/Check at the pod's address.
  case grpc(port: Int, service: String)
  case sleep(seconds: Int)

  public struct HTTPGet: Hashable, Sendable {
    public var isSecure = false
    /// An empty host means the pod's address.
    public var host = ""
    public var port: Int
    public var path = "/"
    public var headers: [EnvironmentVariable] = []

    public init(port: Int) {
      self.port = port
    }
  }
}
