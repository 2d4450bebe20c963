public import Base

/// The part of a Kubernetes Pod (core/v1) that a node acts on. A pod that uses other fields is
/// rejected (`SupportedContainerFields`, `HostProcessFieldSupport`).
public struct Pod: Equatable, Sendable {
  public var name: String
  public var namespace: String
  /// The pod's UID, which also names its directory on the node and its key in the store.
  public var uid: String
  /// For OCI containers, these specs contain only names, and `setup.templates` provides the rest.
  public var containers: [ContainerSpec]
  public var initContainers: [ContainerSpec] = []
  /// Added to a running pod for debugging. Each runs once and does not affect the pod's phase.
  public var ephemeralContainers: [ContainerSpec] = []
  /// Nil for a pod that runs as host processes.
  var ociConfiguration: OCIPodConfiguration?
  /// The QoS class for OOM scores if `setup` does not determine it: a node-critical pod counts as
  /// Guaranteed, and host processes have no `setup`.
  var oomOverride: PodResources.QoSClass?
  /// The node's limit on the pod's processes and threads; nil for no limit.
  var pidsMax: Int64?
  /// The settings of each container, including init containers, by name.
  public var traits: [String: ContainerLifecycleSettings] = [:]
  public var restartPolicy: RestartPolicy
  /// The maximum time that the pod may be active; nil for no limit.
  public var activeDeadlineSeconds: Int?
  /// The value of `DockerCompatibility.stopAnnotation`. No container runs while it is set.
  var stopGraceSeconds: Int?
  /// The time from SIGTERM to SIGKILL.
  public var gracePeriodSeconds: Int
  /// Whether `metadata.deletionTimestamp` is set.
  public var isDeleted: Bool
  /// How long a deleted pod keeps running because proxies may still send it new connections. The
  /// control plane may end this period early.
  public var drainSeconds = 0
  /// Whether the node is terminating the pod, and the control plane knows that no proxy selects it.
  public var isDrained = false

  /// Kubernetes' default for `terminationGracePeriodSeconds`.
  public static let graceSecondsDefault = 30

  public init(
    name: String, namespace: String, uid: String, containers: [ContainerSpec],
    restartPolicy: RestartPolicy = .always, gracePeriodSeconds: Int = graceSecondsDefault,
    isDeleted: Bool = false
  ) {
    self.name = name
    self.namespace = namespace
    self.uid = uid
    self.containers = containers
    self.restartPolicy = restartPolicy
    self.gracePeriodSeconds = gracePeriodSeconds
    self.isDeleted = isDeleted
  }

  var apiName: PodIdentity { PodIdentity(namespace: namespace, name: name, uid: uid) }

  var containerNames: [String] { (initContainers + containers + ephemeralContainers).map(\.name) }

  public func isSidecar(_ container: String) -> Bool { traits[container]?.isSidecar == true }

  public var sidecars: [String] { initContainers.map(\.name).filter(isSidecar) }

  func restartRules(of container: String) -> RestartRules {
    if ephemeralContainers.contains(where: { $0.name == container }) {
      return RestartRules(policy: .never)
    }
    var policy = traits[container]?.restartPolicy ?? restartPolicy
    if isSidecar(container) {
      policy = .always
    } else if policy == .always, initContainers.contains(where: { $0.name == container }) {
      policy = .onFailure
    }
    return RestartRules(policy: policy, rules: traits[container]?.restartRules ?? [])
  }

  public enum RestartPolicy: String, Sendable {
    case always = "Always"
    case onFailure = "OnFailure"
    case never = "Never"

    func shouldRestart(after exit: ContainerExit) -> Bool {
      switch self {
      case .always: true
      case .onFailure: exit.isFailure
      case .never: false
      }
    }
  }
}

/// Everything that is needed to start one container, with its variables already expanded.
public struct ContainerSpec: Hashable, Sendable {
  public var name: String
  /// `command` followed by `args`; at least one element.
  public var arguments: [String]
  public var environment: [EnvironmentVariable]
  public var workingDirectory: String?
  /// The limits of a host process. Those of an OCI container are in `oci`.
  public var limits: ResourceLimits
  /// Nil for a host process.
  @IndirectOptional public var oci: OCIContainer?

  public init(
    name: String, arguments: [String], environment: [EnvironmentVariable] = [],
    workingDirectory: String? = nil, limits: ResourceLimits = ResourceLimits()
  ) {
    self.name = name
    self.arguments = arguments
    self.environment = environment
    self.workingDirectory = workingDirectory
    self.limits = limits
  }
}

/// The CPU and memory amounts of one container. Nil means no limit.
public struct ResourceLimits: Hashable, Sendable {
  public var cpuMillicores: Int64?
  public var memoryBytes: Int64?

  public init(cpuMillicores: Int64? = nil, memoryBytes: Int64? = nil) {
    self.cpuMillicores = cpuMillicores
    self.memoryBytes = memoryBytes
  }
}
