public import Base
public import JSON

/// The settings that all processes of one container share. They are stored next to config.json, so
/// that an exec command runs exactly like the main process.
public struct ContainerProcessSettings: Equatable, Sendable {
  public var user: ContainerUser
  /// The environment variables, each as `NAME=value`.
  public var environment: [String]
  public var directory: String
  public var capabilities: Capabilities
  public var forbidsNewPrivileges: Bool
  public var oomScore: Int
  public var appArmorProfile: String?
  public var hasSeccompFilter: Bool
  public var hasUserNamespace: Bool
  /// The groups that the pod adds to those of any user.
  var addedGroups: [UInt32] = []

  /// The capabilities with which a container could inspect a process that joins its namespaces.
  private static let introspectionCapabilities = Capabilities(names: [
    "SYS_ADMIN", "SYS_PTRACE", "PERFMON", "CHECKPOINT_RESTORE",
  ])

  /// Whether a command may enter the container without the runtime and still be fully confined.
  public var allowsDirectEntry: Bool {
    capabilities.isDisjoint(with: Self.introspectionCapabilities)
  }

  /// Returns the paths in the container to try for a program name, in order.
  public func candidatePaths(for program: String) -> [String] {
    // A name above NAME_MAX is in no directory, and would be copied for each entry of PATH.
    if program.contains(byte: "/") || program.utf8.count > 255 { return [program] }
    let path = environment.last { $0.hasPrefix(bytes: "PATH=") }?.removingPrefix("PATH=") ?? ""
    return path.split(byte: ":").map { "\($0)/\(program)" }
  }

  /// The `process` of the OCI runtime specification (config.md) for a command.
  public func ociProcessJSON(_ arguments: [String], isTerminal: Bool) -> JSONValue {
    let capabilityNames = JSONValue.strings(capabilities.names)
    let needsTerm = isTerminal && !environment.contains { $0.hasPrefix("TERM=") }
    return .objectOmittingNils([
      "terminal": .bool(isTerminal), "args": .strings(arguments),
      "env": .strings(environment + (needsTerm ? ["TERM=xterm"] : [])), "cwd": .string(directory),
      "user": ["uid": .integer(user.id), "gid": .integer(user.group), "additionalGids": groups],
      "capabilities": [
        "bounding": capabilityNames, "effective": capabilityNames, "permitted": capabilityNames,
      ], "noNewPrivileges": .bool(forbidsNewPrivileges), "oomScoreAdj": .integer(oomScore),
      "apparmorProfile": appArmorProfile.map { .string($0) },
    ])
  }

  private var groups: JSONValue { .array(user.groups.map { .integer($0) }) }
}

// MARK: - State file encoding

extension ContainerProcessSettings {
  private static let format = "keelson.container-process/1"

  public var encoded: Bytes {
    encodeStateFile(
      format: Self.format,
      [
        "user": .integer(user.id), "group": .integer(user.group), "groups": groups,
        "environment": .strings(environment), "folder": .string(directory),
        "capabilities": .integer(capabilities.rawValue),
        "noNewPrivileges": .bool(forbidsNewPrivileges), "oomScore": .integer(oomScore),
        "appArmor": appArmorProfile.map { .string($0) }, "seccomp": .bool(hasSeccompFilter),
        "ownUsers": .bool(hasUserNamespace),
        "addedGroups": addedGroups.isEmpty
          ? .none : .some(.array(addedGroups.map { .integer($0) })),
      ])
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try StateFileReader(bytes, format: Self.format)
    user = ContainerUser(
      id: try file["user"].integer(), group: try file["group"].integer(),
      groups: try file["groups"].readAccountIDs())
    environment = try file["environment"].requirePresent().strings()
    directory = try file["folder"].string()
    capabilities = Capabilities(rawValue: try file["capabilities"].integer())
    forbidsNewPrivileges = try file["noNewPrivileges"].bool()
    oomScore = try file["oomScore"].integer()
    appArmorProfile = try file.optionalMember("appArmor")?.string()
    hasSeccompFilter = try file["seccomp"].bool()
    hasUserNamespace = try file["ownUsers"].bool()
    addedGroups = try file.optionalMember("addedGroups")?.readAccountIDs() ?? []
  }
}
