public import Base

/// The part of a Kubernetes Pod (core/v1) that a node acts on. A pod that asks for anything else is
/// refused (`ContainerFields`, `ProcessFields`).
public struct Pod: Equatable, Sendable {
  public var name: String
  public var namespace: String
  /// Names the pod for ever; also its folder on the node and its key in the store.
  public var uid: String
  /// With a `setup` these specs hold names alone: its recipes make the rest for each attempt.
  public var containers: [ContainerSpec]
  /// Run before the others, one after the other; sidecars among them go on beside the others.
  public var initContainers: [ContainerSpec] = []
  /// Added to a running pod for debugging. Each runs once and has no say in the pod's phase.
  public var ephemeralContainers: [ContainerSpec] = []
  /// Nil for a pod whose containers are processes of the host.
  var setup: PodSetup?
  /// The class for OOM scores where `setup` does not decide it: a node-critical pod counts as
  /// Guaranteed, and host processes have no `setup`.
  var oomOverride: PodResources.QoSClass?
  /// The node's limit on the pod's processes and threads; nil for no limit.
  var pidsMax: Int64?
  /// By container, initial ones included.
  public var traits: [String: ContainerTraits] = [:]
  public var restartPolicy: RestartPolicy
  /// How long the pod may run at all, whole seconds; nil for ever.
  public var activeDeadlineSeconds: Int?
  /// The value of `ContainerControl.stopAnnotation`. No container runs while it is set.
  var stopGraceSeconds: Int?
  /// From SIGTERM to SIGKILL, whole seconds; Kubernetes' default is 30.
  public var gracePeriodSeconds: Int
  /// `metadata.deletionTimestamp` is set: the pod is to be stopped and its end reported.
  public var isDeleted: Bool
  /// A deleted pod runs on for this long, unless the control plane takes the time back earlier:
  /// proxies may still send it new connections.
  public var drainSeconds = 0
  /// The control plane confirms that no proxy chooses a pod any more which its node is ending.
  public var isDrained = false

  /// Kubernetes' `terminationGracePeriodSeconds` where the object names none.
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

  var apiName: PodName { PodName(namespace: namespace, name: name, uid: uid) }

  var containerNames: [String] { (initContainers + containers + ephemeralContainers).map(\.name) }

  public func isSidecar(_ container: String) -> Bool { traits[container]?.isSidecar == true }

  /// Names of the init containers that go on beside the others, in order.
  public var sidecars: [String] { initContainers.map(\.name).filter(isSidecar) }

  /// Returns the conditions under which a container is started again while the pod runs.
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

  /// `spec.restartPolicy`, spelled as Kubernetes spells it.
  public enum RestartPolicy: String, Sendable {
    case always = "Always"
    case onFailure = "OnFailure"
    case never = "Never"

    /// Whether a container that ended so is started again.
    func restarts(after exit: ContainerExit) -> Bool {
      switch self {
      case .always: true
      case .onFailure: exit.isFailure
      case .never: false
      }
    }
  }
}

/// One process to run: everything that its start needs, variables already expanded.
public struct ContainerSpec: Hashable, Sendable {
  public var name: String
  /// `command` followed by `args`; at least one element.
  public var arguments: [String]
  public var environment: [EnvironmentVariable]
  public var workingDirectory: String?
  /// The limits of a process of the host; a container has its own in `oci`.
  public var limits: ResourceLimits
  /// Nil for a process of the host.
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

/// `resources.limits` of one container; nil is without limit.
public struct ResourceLimits: Hashable, Sendable {
  /// Thousandths of a core.
  public var cpuMillicores: Int64?
  public var memoryBytes: Int64?

  public init(cpuMillicores: Int64? = nil, memoryBytes: Int64? = nil) {
    self.cpuMillicores = cpuMillicores
    self.memoryBytes = memoryBytes
  }
}
