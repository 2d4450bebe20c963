public import Base
import JSON

/// An error in decoding one of the node agent's state files.
public enum PodFileError: Error, Equatable, Sendable {
  case notJSON(String)
  /// `expected` is the name and version of the expected format.
  case otherFormat(expected: String)
  case invalid(field: String)
}

/// The agent's on-disk copy of a desired pod object, which lets it operate without the store.
public struct StoredPodSpec: Hashable, Sendable {
  /// The mod revision of the key.
  public var revision: Int64
  /// Whether the pod's key was deleted from the store. The pod is kept only to be stopped.
  public var isKeyDeleted: Bool
  /// The pod object exactly as in the store, whether or not it is valid.
  public var value: Bytes

  public init(revision: Int64, isKeyDeleted: Bool = false, value: Bytes) {
    self.revision = revision
    self.isKeyDeleted = isKeyDeleted
    self.value = value
  }

  /// A placeholder for a damaged file, until the store or a manifest provides the pod again.
  public static let unknown = StoredPodSpec(revision: -1, value: Bytes())

  private static let format = "keelson.desired-pod/1"

  public var encoded: Bytes {
    encodeStateFile(
      format: Self.format,
      [
        "revision": .integer(revision), "gone": .bool(isKeyDeleted),
        "value": .string(Base64.encode(value)),
      ])
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try StateFileReader(bytes, format: Self.format)
    guard let value = Base64.decode(try file["value"].string()) else {
      throw .invalid(field: "value")
    }
    self.init(
      revision: try file["revision"].integer(), isKeyDeleted: try file["gone"].bool(), value: value)
  }
}

extension DesiredPodState {
  private static let format = "keelson.pod-orders/1"

  public var encoded: Bytes {
    var object = JSONObject()
    object["format"] = .string(Self.format)
    object["generation"] = .integer(generation)
    object["released"] = .bool(isReleased)
    object["containers"] = .array(containers.map(\.json))
    object["sandbox"] = sandbox?.json
    object["admittedAt"] = admittedAt.map { .integer($0.milliseconds) }
    if !addresses.isEmpty { object["addresses"] = .strings(addresses) }
    if resources != PodResources() { object["resources"] = resources.json }
    object["oomOverride"] = oomOverride.map { .string($0.rawValue) }
    object["pidsMax"] = pidsMax.map { .integer($0) }
    object["failure"] = failure.map {
      ["reason": .string($0.reason), "message": .string($0.message)]
    }
    object["disruption"] = failure?.terminationSettings.map {
      ["graceSeconds": .integer($0.graceSecondsMax), "drains": .bool($0.drains)]
    }
    return Bytes(JSONValue.object(object).text() + "\n")
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try StateFileReader(bytes, format: Self.format)
    let containers = try file["containers"].requirePresent().list().map(DesiredContainerState.init)
    self.init(
      generation: try file["generation"].readBoundedInteger(), containers: containers,
      isReleased: try file["released"].bool())
    if let reader = file.optionalMember("sandbox") { sandbox = try Sandbox(reader) }
    admittedAt = try file.optionalMember("admittedAt")?.readTime()
    addresses = try file.optionalMember("addresses")?.requirePresent().strings() ?? []
    if let reader = file.optionalMember("resources") { resources = try PodResources(reader) }
    if let field = file.optionalMember("oomOverride") {
      oomOverride = try field.readEnumCase() as PodResources.QoSClass
    }
    pidsMax = try file.optionalMember("pidsMax")?.readBoundedInteger(from: 1)
    if let reader = file.optionalMember("failure") {
      failure = PodFailure(
        reason: try reader["reason"].string(), message: try reader["message"].string())
    }
    if let reader = file.optionalMember("disruption") {
      failure?.terminationSettings = EvictionTerminationSettings(
        graceSecondsMax: try reader["graceSeconds"].readGraceSeconds(),
        drains: try reader["drains"].bool())
    }
  }
}

extension DesiredContainerState {
  fileprivate var json: JSONValue {
    var object = JSONObject()
    object["name"] = .string(spec.name)
    object["attempt"] = .integer(attempt)
    object["streak"] = .integer(consecutiveRestarts)
    if let stop {
      var members = JSONObject()
      members["graceMilliseconds"] = .integer(stop.graceMilliseconds)
      members["generation"] = .integer(stop.generation)
      if stop.isProbeFailure { members["failure"] = true }
      object["stop"] = .object(members)
    }
    // Stored format: OCI containers and host processes use different keys.
    object[spec.oci == nil ? "arguments" : "command"] = .strings(spec.arguments)
    object["oci"] = spec.oci?.json
    object["environment"] = .array(
      spec.environment.map { ["name": .string($0.name), "value": .string($0.value)] })
    object["workingFolder"] = spec.workingDirectory.map(JSONValue.string)
    object["cpuMillicores"] = spec.limits.cpuMillicores.map { .integer($0) }
    object["memoryBytes"] = spec.limits.memoryBytes.map { .integer($0) }
    return .object(object)
  }

  fileprivate init(_ reader: StateFileReader) throws(PodFileError) {
    let arguments = try reader[reader["oci"].isPresent ? "command" : "arguments"].requirePresent()
      .strings()
    guard !arguments.isEmpty else { throw .invalid(field: "arguments") }
    let environment = try reader["environment"].requirePresent().list().map {
      entry throws(PodFileError) in
      EnvironmentVariable(try entry["name"].string(), try entry["value"].string())
    }
    var stop: StopRequest?
    if let element = reader.optionalMember("stop") {
      stop = StopRequest(
        graceMilliseconds: try element["graceMilliseconds"].readBoundedInteger(),
        generation: try element["generation"].readBoundedInteger(),
        isProbeFailure: try element.optionalMember("failure")?.bool() ?? false)
    }
    var spec = ContainerSpec(
      name: try reader["name"].string(), arguments: arguments, environment: environment,
      workingDirectory: try reader.optionalMember("workingFolder")?.string(),
      limits: ResourceLimits(
        cpuMillicores: try reader.optionalMember("cpuMillicores")?.integer(),
        memoryBytes: try reader.optionalMember("memoryBytes")?.integer()))
    if let oci = reader.optionalMember("oci") { spec.oci = try OCIContainer(oci) }
    self.init(
      spec: spec, attempt: Int(try reader["attempt"].readBoundedInteger(from: 1)),
      consecutiveRestarts: Int(try reader["streak"].readBoundedInteger()), stop: stop)
  }
}

extension ObservedPodState {
  private static let format = "keelson.pod-record/1"

  public var encoded: Bytes {
    encodeStateFile(
      format: Self.format,
      [
        "generation": .integer(generation),
        "firstStart": firstStart.map { .integer($0.milliseconds) },
        "containers": .array(containers.map(\.json)), "resources": resources?.json,
      ])
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try StateFileReader(bytes, format: Self.format)
    let containers = try file["containers"].requirePresent().list().map(ObservedContainerState.init)
    let firstStart = try file.optionalMember("firstStart")?.readTime()
    self.init(
      generation: try file["generation"].readBoundedInteger(), firstStart: firstStart,
      containers: containers)
    if let reader = file.optionalMember("resources") { resources = try PodResources(reader) }
  }
}

extension ObservedContainerState {
  fileprivate var json: JSONValue {
    var object = JSONObject()
    object["name"] = .string(name)
    switch state {
    case .running(let running):
      var members = JSONObject()
      members["attempt"] = .integer(running.attempt)
      running.process.write(into: &members)
      members["startedAt"] = .integer(running.startedAt.milliseconds)
      object["running"] = .object(members)
    case .exited(let exit): object["exited"] = exit.fileJSON
    }
    if let previous { object["previous"] = previous.fileJSON }
    if !runtimeID.isEmpty { object["runtimeID"] = .string(runtimeID) }
    if let resources { object["resources"] = resources.json }
    if let resizeFailure { object["resizeFailure"] = .string(resizeFailure) }
    return .object(object)
  }

  fileprivate init(_ reader: StateFileReader) throws(PodFileError) {
    let state: State
    if let running = reader.optionalMember("running") {
      state = .running(
        RunningProcess(
          attempt: Int(try running["attempt"].readBoundedInteger(from: 1)),
          process: try ProcessIdentity(running), startedAt: try running["startedAt"].readTime()))
    } else if let exited = reader.optionalMember("exited") {
      state = .exited(try ContainerExit(exited))
    } else {
      throw .invalid(field: "running")
    }
    let previous = try reader.optionalMember("previous").map(ContainerExit.init)
    self.init(name: try reader["name"].string(), state: state, previous: previous)
    if let field = reader.optionalMember("runtimeID") { runtimeID = try field.string() }
    if let part = reader.optionalMember("resources") { resources = try ContainerResources(part) }
    if let field = reader.optionalMember("resizeFailure") { resizeFailure = try field.string() }
  }
}

extension ProcessIdentity {
  func write(into object: inout JSONObject) {
    object["pid"] = .integer(pid)
    object["startTicks"] = .number(JSONNumber(startTicks))
    object["boot"] = .string(boot)
  }

  init(_ reader: StateFileReader) throws(PodFileError) {
    self.init(
      pid: try reader["pid"].integer(),
      startTicks: try reader["startTicks"].integer(), boot: try reader["boot"].string())
    guard pid > 1 else { throw .invalid(field: "pid") }
  }
}

extension ContainerExit {
  fileprivate var fileJSON: JSONValue {
    .objectOmittingNils([
      "attempt": .integer(attempt), "code": .integer(code), "signal": .integer(signal),
      "reason": .string(reason.rawValue), "message": .string(message),
      "startedAt": .integer(startedAt.milliseconds),
      "finishedAt": .integer(finishedAt.milliseconds),
      "ranMilliseconds": .integer(ranMilliseconds), "consumption": resourceUsage?.json,
    ])
  }

  fileprivate init(_ reader: StateFileReader) throws(PodFileError) {
    self.init(
      attempt: Int(try reader["attempt"].readBoundedInteger(from: 1)),
      code: try reader["code"].integer(),
      signal: try reader["signal"].integer(), reason: try reader["reason"].readEnumCase(),
      message: try reader["message"].string(), startedAt: try reader["startedAt"].readTime(),
      finishedAt: try reader["finishedAt"].readTime(),
      ranMilliseconds: try reader["ranMilliseconds"].integer(in: 0...Int64.max))
    if let part = reader.optionalMember("consumption") {
      resourceUsage = try ContainerAttemptUsage(part)
    }
  }
}
