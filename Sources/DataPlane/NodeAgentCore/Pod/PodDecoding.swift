public import Base
public import JSON
public import Objects

/// The node settings and external data that are needed to decode a pod.
public struct PodDecodingContext: Equatable, Sendable {
  /// Whether containers are only simulated, so they need no command and are not probed.
  public var isHollow = false
  public var runtime = RuntimeClass.process
  public var allowsHostProcesses = true
  /// The environment of each host process that has already started, by container name.
  public var startedEnvironments: [String: [EnvironmentVariable]] = [:]
  /// The data of the ConfigMaps and Secrets that exist; nil before they are read.
  public var configSources: [ObjectKey: [String: Bytes]]?
  /// The files that the container's variables are read from; nil for a host process.
  var files: VolumeEnvironmentFile.Contents?
  public var node = ""
  public var clusterDomain = "cluster.local"
  public var securityModules = SecurityModules()
  var runtimeHandlers = RuntimeHandlers.runcOnly
  var podPIDsMax: Int64?
  public var addresses = PodAddresses()
  /// The values that `resourceFieldRef` returns for limits that a container does not set.
  public var allocatable = ResourceAmounts()
  /// The resources that containers keep while a resize is pending, by container name. They replace
  /// the CPU and memory of the spec in a `resourceFieldRef`.
  var allocatedResources: [String: ContainerResources] = [:]

  public init() {}

  /// Whether the pod has started, possibly under an agent that ignored unknown fields. An
  /// unsupported field must then not stop it.
  var isAdopted: Bool { !startedEnvironments.isEmpty }

  /// Returns whether the agent that started the pod skipped an init container. It is not run later.
  func wasSkipped(initContainer name: String, of spec: CoreV1.PodSpec) -> Bool {
    startedEnvironments[name] == nil
      && spec.containers.contains { startedEnvironments[$0.name] != nil }
  }

  /// Decodes a field that a stored pod may have without ever having applied it. If that fails and
  /// the container has already started, returns the fallback so that it keeps running.
  fileprivate func decodeOrSkip<Value>(
    isStarted: Bool, otherwise fallback: Value, _ read: () throws(PodError) -> Value
  ) throws(PodError) -> Value {
    do throws(PodError) {
      return try read()
    } catch {
      if isStarted { return fallback }
      throw error
    }
  }
}

extension Pod {
  /// Planning a pod takes time quadratic in its number of containers.
  private static let containersMax = 256

  /// `uid` is the last part of the pod's key.
  public init(
    decoding bytes: Bytes, uid: String,
    for decodingContext: PodDecodingContext = PodDecodingContext()
  ) throws(PodError) {
    let value = try JSONValue(parsing: bytes, orThrow: PodError.notJSON)
    try self.init(value, uid: uid, for: decodingContext)
  }

  public init(
    _ value: JSONValue, uid key: String,
    for decodingContext: PodDecodingContext = PodDecodingContext()
  ) throws(PodError) {
    let pod = CoreV1.Pod(value: value)
    let (metadata, spec) = (PodReader(value)["metadata"], pod.specReader)
    let uid = try metadata["uid"].optionalText() ?? key
    guard uid == key else { throw .uidMismatch(key: key, object: uid) }
    var containers = ContainerListDecoder(
      resolver: PodFieldResolver(pod: pod, uid: uid, decodingContext: decodingContext))
    let initSpecs = try containers.decode(
      try spec["initContainers"].list(atMost: Self.containersMax).filter {
        !decodingContext.wasSkipped(initContainer: CoreV1.Container($0).name, of: pod.spec)
      }, areInitContainers: true)
    let main = try containers.decode(
      try spec["containers"].list(atMost: Self.containersMax), areInitContainers: false)
    guard !main.isEmpty else { throw .missing(field: "spec.containers") }
    guard let policy = RestartPolicy(rawValue: try spec["restartPolicy"].optionalText() ?? "Always")
    else {
      throw .invalid(field: "spec.restartPolicy", expected: "Always, OnFailure or Never")
    }
    let ownGrace =
      try spec["terminationGracePeriodSeconds"].readSeconds() ?? Self.graceSecondsDefault
    let grace = try metadata["deletionGracePeriodSeconds"].readSeconds() ?? ownGrace
    self.init(
      name: try metadata["name"].requiredText(),
      namespace: try metadata["namespace"].optionalText() ?? "default",
      uid: uid, containers: main, restartPolicy: policy, gracePeriodSeconds: grace,
      isDeleted: try metadata["deletionTimestamp"].optionalText() != nil)
    drainSeconds = try PodReader(value)["drainSeconds"].readSeconds() ?? 0
    isDrained = value["drained"] == true
    initContainers = initSpecs
    ephemeralContainers = try containers.decodeEphemeral(try spec["ephemeralContainers"].list())
    traits = containers.traits
    oomOverride = Self.oomQoSClassOverride(spec, runtime: decodingContext.runtime)
    pidsMax = decodingContext.podPIDsMax
    let stop = pod.metadata.annotations[DockerCompatibility.stopAnnotation]
    stopGraceSeconds = stop.flatMap { UInt32($0) }.map { Int($0) }
    activeDeadlineSeconds = try decodingContext.decodeOrSkip(
      isStarted: decodingContext.isAdopted, otherwise: nil
    ) { () throws(PodError) in try spec["activeDeadlineSeconds"].readSeconds() }
    if decodingContext.runtime == .containers {
      ociConfiguration = try OCIPodConfiguration(
        decodingContext.isHollow ? OCIPodConfiguration.strippedForHollowNode(pod) : pod,
        name: apiName, clusterDomain: decodingContext.clusterDomain)
    }
    guard ociConfiguration == nil, !decodingContext.isHollow, !decodingContext.isAdopted else {
      return
    }
    if RuntimeClass.chosen(by: pod) == .containers {
      throw .unsupported(fields: ["spec.runtimeClassName"])
    }
    let unsupported = HostProcessFieldSupport.unsupportedFieldPaths(in: pod.spec)
    if !unsupported.isEmpty { throw .unsupported(fields: unsupported) }
  }

  private static func oomQoSClassOverride(_ spec: PodReader, runtime: RuntimeClass)
    -> PodResources.QoSClass?
  {
    if CoreV1.PodSpec(spec).priorityClassName == "system-node-critical" { return .guaranteed }
    guard runtime == .process, let resources = try? PodResources(spec) else { return nil }
    return resources.qosClass == .bestEffort ? nil : resources.qosClass
  }

  /// A pod UID must be safe as a directory name.
  public static func isValidUID(_ text: String) -> Bool {
    let isPlain = text.utf8.allSatisfy { $0.isLetterOrDigit || "-._".utf8.contains($0) }
    return isPlain && !text.isEmpty && text.utf8.count <= 128 && !text.hasPrefix(bytes: ".")
  }
}

/// The basic fields of a desired pod, which are available even if its spec is invalid.
struct PodSpecSummary: Equatable, Sendable {
  var name = ""
  var namespace = ""
  var isDeleted = false
  /// `spec.os.name`.
  var operatingSystem: String?
  var containers: [Container] = []

  struct Container: Equatable, Sendable {
    let name: String
    let image: String
  }

  init() {}

  init(_ pod: CoreV1.Pod) {
    name = pod.metadata.name
    namespace = pod.metadata.namespace
    isDeleted = pod.metadata.deletionTimestamp != nil
    operatingSystem = pod.spec.os?.name
    containers = pod.spec.containers.filter { !$0.name.isEmpty }.map {
      Container(name: $0.name, image: $0.image)
    }
  }
}

/// Decodes a pod's containers, and checks that their names are unique.
private struct ContainerListDecoder {
  let resolver: PodFieldResolver
  private(set) var traits: [String: ContainerLifecycleSettings] = [:]

  mutating func decode(
    _ readers: [PodReader], areInitContainers: Bool
  ) throws(PodError) -> [ContainerSpec] {
    var specs: [ContainerSpec] = []
    for reader in readers {
      let isProcess = resolver.decodingContext.runtime == .process
      let spec =
        try isProcess ? ContainerSpec(reader, resolver: resolver) : ContainerSpec(namedBy: reader)
      let container = CoreV1.Container(reader)
      var fallback = ContainerLifecycleSettings()
      fallback.image = container.image
      let isStarted = resolver.decodingContext.startedEnvironments[spec.name] != nil
      var containerTraits = try resolver.decodingContext.decodeOrSkip(
        isStarted: isStarted, otherwise: fallback
      ) { () throws(PodError) in
        try ContainerLifecycleSettings(
          reader, for: resolver.decodingContext, containerCount: resolver.containerCount)
      }
      let policy = try reader["restartPolicy"].optionalText()
      containerTraits.isSidecar = areInitContainers && policy == "Always"
      containerTraits.isOCIContainer = !isProcess
      containerTraits.restartPolicy = policy.flatMap(Pod.RestartPolicy.init)
      containerTraits.restartRules = container.restartPolicyRules
      containerTraits.isAwaitedByClient =
        container.stdinOnce && ["", "Always"].contains(resolver.pod.spec.restartPolicy)
      try addContainer(containerTraits, named: spec.name, by: reader)
      specs.append(spec)
    }
    return specs
  }

  /// Decodes only the names of ephemeral containers. They are added to a running pod, which an
  /// error must not stop, so the rest is decoded when each starts.
  mutating func decodeEphemeral(_ readers: [PodReader]) throws(PodError) -> [ContainerSpec] {
    try readers.map { reader throws(PodError) in
      let spec = try ContainerSpec(namedBy: reader)
      var containerTraits = ContainerLifecycleSettings()
      containerTraits.image = CoreV1.Container(reader).image
      containerTraits.isOCIContainer = true
      try addContainer(containerTraits, named: spec.name, by: reader)
      return spec
    }
  }

  private mutating func addContainer(
    _ containerTraits: ContainerLifecycleSettings, named name: String, by reader: PodReader
  ) throws(PodError) {
    guard traits.updateValue(containerTraits, forKey: name) == nil else {
      throw reader["name"].expectationError("a unique container name")
    }
  }
}

extension ContainerSpec {
  fileprivate init(namedBy reader: PodReader) throws(PodError) {
    let name = try reader["name"].requiredText()
    guard Self.isDNSLabel(name) else { throw reader["name"].expectationError("an RFC 1123 label") }
    self.init(name: name, arguments: [])
  }

  fileprivate init(_ reader: PodReader, resolver: PodFieldResolver) throws(PodError) {
    let name = try Self(namedBy: reader).name
    let isHollow = resolver.decodingContext.isHollow
    var environment = try resolver.resolveEnvironment(of: reader)
    var arguments = try reader["command"].textList() + reader["args"].textList()
    if isHollow, arguments.first?.isEmpty ?? true { arguments = [name] }
    guard let first = arguments.first, !first.isEmpty else {
      throw .missing(field: reader.path + ".command")
    }
    let workingDirectory = try reader["workingDir"].optionalText()
    if let workingDirectory, !workingDirectory.hasPrefix(bytes: "/") {
      throw reader["workingDir"].expectationError("an absolute path")
    }
    let limits = reader["resources"]["limits"]
    arguments = try environment.expand(all: arguments, field: reader.path + ".command")
    self.init(
      name: name, arguments: arguments, environment: environment.variables,
      workingDirectory: workingDirectory,
      limits: ResourceLimits(
        cpuMillicores: try limits["cpu"].readQuantity()?.milliValue,
        memoryBytes: try limits["memory"].readQuantity()?.value))
  }

  private static func isDNSLabel(_ text: String) -> Bool {
    let isPlain = text.utf8.allSatisfy { $0.isLowerOrDigit || $0 == UInt8(ascii: "-") }
    return isPlain && !text.isEmpty && text.utf8.count <= 63 && !text.hasPrefix("-")
      && !text.hasSuffix("-")
  }
}
