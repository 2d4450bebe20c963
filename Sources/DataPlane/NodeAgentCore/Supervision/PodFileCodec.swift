public import Base
import JSON

/// Why a file of this node's own folder cannot be used.
public enum PodFileError: Error, Hashable, Sendable {
  case notJSON(String)
  /// `format` names what was expected, with its version.
  case otherFormat(expected: String)
  case invalid(field: String)
}

/// A desired pod as the agent keeps it, so that it goes on without the store.
public struct DesiredPodFile: Hashable, Sendable {
  /// The mod revision of the key.
  public var revision: Int64
  /// The key was deleted: the pod is only here to be stopped.
  public var isGone: Bool
  /// The value as it was stored, whether or not it can be run.
  public var value: Bytes

  public init(revision: Int64, isGone: Bool = false, value: Bytes) {
    self.revision = revision
    self.isGone = isGone
    self.value = value
  }

  /// A placeholder for a damaged file, until the store or a manifest provides the pod again.
  public static let unknown = DesiredPodFile(revision: -1, value: Bytes())

  private static let format = "keelson.desired-pod/1"

  public var encoded: Bytes {
    let value: JSONValue = [
      "format": .string(Self.format), "revision": .number(JSONNumber(revision)),
      "gone": .bool(isGone), "value": .string(Base64.encode(value)),
    ]
    return Bytes(value.text() + "\n")
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try FileReader(bytes, format: Self.format)
    guard let value = Base64.decode(try file.text("value")) else {
      throw .invalid(field: "value")
    }
    self.init(revision: try file.number("revision"), isGone: try file.flag("gone"), value: value)
  }
}

extension DesiredPodState {
  private static let format = "keelson.pod-orders/1"

  public var encoded: Bytes {
    var object = JSONObject()
    object["format"] = .string(Self.format)
    object["generation"] = .number(JSONNumber(generation))
    object["released"] = .bool(isReleased)
    object["containers"] = .array(containers.map(\.json))
    if let sandbox { object["sandbox"] = sandbox.json }
    object["admittedAt"] = admittedAt.map { .number(JSONNumber($0.milliseconds)) }
    if !addresses.isEmpty { object["addresses"] = .array(addresses.map { .string($0) }) }
    if resources != PodResources() { object["resources"] = resources.json }
    object["oomOverride"] = oomOverride.map { .string($0.rawValue) }
    if let failure {
      object["failure"] = [
        "reason": .string(failure.reason), "message": .string(failure.message),
      ]
    }
    object["disruption"] = failure?.disruption.map {
      ["graceSeconds": .number(JSONNumber(Int64($0.graceSecondsMax))), "drains": .bool($0.drains)]
    }
    return Bytes(JSONValue.object(object).text() + "\n")
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try FileReader(bytes, format: Self.format)
    var containers: [ContainerOrder] = []
    for element in try file.readers("containers") { containers.append(try ContainerOrder(element)) }
    self.init(
      generation: try file.count("generation"), containers: containers,
      isReleased: try file.flag("released"))
    if let reader = file.reader("sandbox") { sandbox = try Sandbox(reader) }
    if file.has("admittedAt") { admittedAt = try file.time("admittedAt") }
    if file.has("addresses") { addresses = try file.texts("addresses") }
    if let reader = file.reader("resources") { resources = try PodResources(reader) }
    if file.has("oomOverride") {
      oomOverride = try file.word("oomOverride") as PodResources.Quality
    }
    if let reader = file.reader("failure") {
      failure = PodFailure(
        reason: try reader.text("reason"), message: try reader.text("message"))
    }
    if let reader = file.reader("disruption") {
      failure?.disruption = DisruptionTerms(
        graceSecondsMax: try reader.graceSeconds("graceSeconds"), drains: try reader.flag("drains"))
    }
  }
}

extension ContainerOrder {
  fileprivate var json: JSONValue {
    var object = JSONObject()
    object["name"] = .string(spec.name)
    object["attempt"] = .number(JSONNumber(Int64(attempt)))
    object["streak"] = .number(JSONNumber(Int64(streak)))
    if let stop {
      var members = JSONObject()
      members["graceMilliseconds"] = .number(JSONNumber(stop.graceMilliseconds))
      members["generation"] = .number(JSONNumber(stop.generation))
      if stop.isOfFailure { members["failure"] = true }
      object["stop"] = .object(members)
    }
    // A release that knows no containers misses `arguments`, and so runs nothing on the host.
    object[spec.oci == nil ? "arguments" : "command"] = .array(spec.arguments.map { .string($0) })
    if let oci = spec.oci { object["oci"] = oci.json }
    object["environment"] = .array(
      spec.environment.map { ["name": .string($0.name), "value": .string($0.value)] })
    if let folder = spec.workingFolder { object["workingFolder"] = .string(folder) }
    if let limit = spec.limits.cpuMillicores {
      object["cpuMillicores"] = .number(JSONNumber(limit))
    }
    if let limit = spec.limits.memoryBytes { object["memoryBytes"] = .number(JSONNumber(limit)) }
    return .object(object)
  }

  fileprivate init(_ reader: FileReader) throws(PodFileError) {
    let arguments = try reader.texts(reader.has("oci") ? "command" : "arguments")
    guard !arguments.isEmpty else { throw .invalid(field: "arguments") }
    var environment: [EnvironmentVariable] = []
    for element in try reader.readers("environment") {
      environment.append(EnvironmentVariable(try element.text("name"), try element.text("value")))
    }
    var stop: Stop?
    if let element = reader.reader("stop") {
      stop = Stop(
        graceMilliseconds: try element.count("graceMilliseconds"),
        generation: try element.count("generation"),
        isOfFailure: element.has("failure") ? try element.flag("failure") : false)
    }
    var spec = ContainerSpec(
      name: try reader.text("name"), arguments: arguments, environment: environment,
      workingFolder: reader.has("workingFolder") ? try reader.text("workingFolder") : nil,
      limits: ResourceLimits(
        cpuMillicores: reader.has("cpuMillicores") ? try reader.number("cpuMillicores") : nil,
        memoryBytes: reader.has("memoryBytes") ? try reader.number("memoryBytes") : nil))
    if let oci = reader.reader("oci") { spec.oci = try OCIContainer(oci) }
    self.init(
      spec: spec, attempt: Int(try reader.count("attempt", from: 1)),
      streak: Int(try reader.count("streak")), stop: stop)
  }
}

extension ObservedPodState {
  private static let format = "keelson.pod-record/1"

  public var encoded: Bytes {
    var object = JSONObject()
    object["format"] = .string(Self.format)
    object["generation"] = .number(JSONNumber(generation))
    if let firstStart { object["firstStart"] = .number(JSONNumber(firstStart.milliseconds)) }
    object["containers"] = .array(containers.map(\.json))
    return Bytes(JSONValue.object(object).text() + "\n")
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try FileReader(bytes, format: Self.format)
    var containers: [ContainerRecord] = []
    for element in try file.readers("containers") {
      containers.append(try ContainerRecord(element))
    }
    let firstStart = file.has("firstStart") ? try file.time("firstStart") : nil
    self.init(
      generation: try file.count("generation"), firstStart: firstStart, containers: containers)
  }
}

extension ContainerRecord {
  fileprivate var json: JSONValue {
    var object = JSONObject()
    object["name"] = .string(name)
    switch state {
    case .running(let running):
      var members = JSONObject()
      members["attempt"] = .number(JSONNumber(Int64(running.attempt)))
      running.process.write(into: &members)
      members["startedAt"] = .number(JSONNumber(running.startedAt.milliseconds))
      object["running"] = .object(members)
    case .exited(let exit):
      object["exited"] = exit.fileJSON
    }
    if let previous { object["previous"] = previous.fileJSON }
    if !runtimeID.isEmpty { object["runtimeID"] = .string(runtimeID) }
    if let resources { object["resources"] = resources.json }
    if let resizeFailure { object["resizeFailure"] = .string(resizeFailure) }
    return .object(object)
  }

  fileprivate init(_ reader: FileReader) throws(PodFileError) {
    let state: State
    if let running = reader.reader("running") {
      state = .running(
        RunningProcess(
          attempt: Int(try running.count("attempt", from: 1)),
          process: try ProcessIdentity(running),
          startedAt: try running.time("startedAt")))
    } else if let exited = reader.reader("exited") {
      state = .exited(try ContainerExit(exited))
    } else {
      throw .invalid(field: "running")
    }
    var previous: ContainerExit?
    if let exit = reader.reader("previous") { previous = try ContainerExit(exit) }
    self.init(name: try reader.text("name"), state: state, previous: previous)
    if reader.has("runtimeID") { runtimeID = try reader.text("runtimeID") }
    if let part = reader.reader("resources") { resources = try ContainerResources(part) }
    if reader.has("resizeFailure") { resizeFailure = try reader.text("resizeFailure") }
  }
}

extension ProcessIdentity {
  func write(into object: inout JSONObject) {
    object["pid"] = .number(JSONNumber(Int64(pid)))
    object["startTicks"] = .number(JSONNumber(startTicks))
    object["boot"] = .string(boot)
  }

  init(_ reader: FileReader) throws(PodFileError) {
    self.init(
      pid: try reader.exactly(Int32.self, "pid"),
      startTicks: try reader.exactly(UInt64.self, "startTicks"), boot: try reader.text("boot"))
    guard pid > 1 else { throw .invalid(field: "pid") }
  }
}

extension ContainerExit {
  fileprivate var fileJSON: JSONValue {
    var object = JSONObject()
    object["attempt"] = .number(JSONNumber(Int64(attempt)))
    object["code"] = .number(JSONNumber(Int64(code)))
    object["signal"] = .number(JSONNumber(Int64(signal)))
    object["reason"] = .string(reason.rawValue)
    object["message"] = .string(message)
    object["startedAt"] = .number(JSONNumber(startedAt.milliseconds))
    object["finishedAt"] = .number(JSONNumber(finishedAt.milliseconds))
    object["ranMilliseconds"] = .number(JSONNumber(ranMilliseconds))
    object["consumption"] = consumption?.json
    return .object(object)
  }

  fileprivate init(_ reader: FileReader) throws(PodFileError) {
    guard let reason = Reason(rawValue: try reader.text("reason")) else {
      throw .invalid(field: "reason")
    }
    guard let code = Int32(exactly: try reader.number("code")),
      let signal = Int32(exactly: try reader.number("signal"))
    else { throw .invalid(field: "code") }
    self.init(
      attempt: Int(try reader.count("attempt", from: 1)), code: code, signal: signal,
      reason: reason, message: try reader.text("message"), startedAt: try reader.time("startedAt"),
      finishedAt: try reader.time("finishedAt"),
      ranMilliseconds: try reader.number("ranMilliseconds", from: 0))
    if let part = reader.reader("consumption") { consumption = try Consumption(part) }
  }
}
