import Base
import JSON
import Objects

/// The changes to a container that give it its devices. The JSON form is `containerEdits` of the
/// Container Device Interface (CDI) specification.
public struct ContainerEdits: Hashable, Sendable {
  /// The environment variables, each as `NAME=value`.
  private(set) var environment: [String] = []
  public private(set) var deviceNodes: [DeviceNode] = []
  private(set) var groups: [UInt32] = []
  private var mounts: [Mount] = []
  private var hooks: [Hook] = []

  /// A device file to create in the container. Absent values are those of the host's file.
  public struct DeviceNode: Hashable, Sendable {
    public let path: String
    public let hostPath: String
    /// The cgroup access permissions: a subset of `rwm`.
    public let permissions: String
    public var mode: UInt32?
    public var user: UInt32?
    public var group: UInt32?

    public init(path: String, hostPath: String, permissions: String) {
      (self.path, self.hostPath) = (path, hostPath.isEmpty ? path : hostPath)
      self.permissions = permissions.isEmpty ? "rwm" : permissions
    }
  }

  private struct Mount: Hashable {
    let source: String
    let target: String
    let type: String
    let options: [String]
  }

  private struct Hook: Hashable {
    let name: String
    /// The hook in the form of the OCI runtime specification.
    let command: JSONValue
  }

  /// The hooks that run while a container is created. The supervisor starts and removes containers
  /// without the runtime, so later hooks would not run.
  private static let hookNames = ["prestart", "createRuntime", "createContainer", "startContainer"]

  public init() {}

  /// Reads `containerEdits`, and rejects the edits that the node cannot apply.
  init<Failure>(_ reader: JSONReader<Failure>) throws(Failure) {
    let known = ["env", "deviceNodes", "mounts", "hooks", "additionalGids"]
    if let other = reader.names.first(where: { !known.contains($0) && reader[$0].isPresent }) {
      throw reader[other].expectationError("no value, because this edit is not supported")
    }
    environment = try reader["env"].strings()
    for group in try reader["additionalGids"].list() { groups.append(try group.integer()) }
    for entry in try reader["deviceNodes"].list() {
      var node = DeviceNode(
        path: try entry["path"].string(), hostPath: try entry["hostPath"].ifPresent?.string() ?? "",
        permissions: try entry["permissions"].ifPresent?.string() ?? "")
      node.mode = try entry["fileMode"].ifPresent?.integer()
      node.user = try entry["uid"].ifPresent?.integer()
      node.group = try entry["gid"].ifPresent?.integer()
      deviceNodes.append(node)
    }
    for entry in try reader["mounts"].list() {
      mounts.append(
        Mount(
          source: try entry["hostPath"].string(), target: try entry["containerPath"].string(),
          type: try entry["type"].ifPresent?.string() ?? "", options: try entry["options"].strings()
        ))
    }
    for entry in try reader["hooks"].list() {
      let name = try entry["hookName"].convertValue(
        "one of " + Self.hookNames.joined(separator: ", ")
      ) {
        $0.string.flatMap { Self.hookNames.contains($0) ? $0 : nil }
      }
      let command = JSONValue.objectOmittingNils([
        "path": .string(try entry["path"].string()), "args": .strings(try entry["args"].strings()),
        "env": .strings(try entry["env"].strings()), "timeout": entry.value["timeout"],
      ])
      hooks.append(Hook(name: name, command: command))
    }
  }

  /// Reads a device plugin's ContainerAllocateResponse, except for its CDI devices. `onHost`
  /// translates the plugin's paths.
  init(_ response: PluginMessage, onHost: (String) -> String) throws(HostOperationError) {
    environment = try response.stringMapField(1).sorted(by: <).map { "\($0)=\($1)" }
    mounts = try response.repeatedMessageField(2).map {
      Mount(
        source: onHost($0.stringField(2)), target: $0.stringField(1), type: "bind",
        options: ["rbind", "rprivate", $0.boolField(3) ? "ro" : "rw"])
    }
    deviceNodes = try response.repeatedMessageField(3).map {
      DeviceNode(
        path: $0.stringField(1), hostPath: $0.stringField(2), permissions: $0.stringField(3))
    }
  }

  /// Collects the hostPath volumes whose names start with `DockerCompatibility.deviceVolumePrefix`.
  init(deviceVolumesOf container: CoreV1.Container, in spec: CoreV1.PodSpec) {
    for mount in container.volumeMounts
    where mount.json["subPath"] == nil && mount.json["subPathExpr"] == nil {
      guard let name = mount.name.removingPrefix(DockerCompatibility.deviceVolumePrefix),
        case let access = String(name.prefix { $0 != "-" }),
        DockerCompatibility.isDeviceAccess(access),
        let source = spec.volumes.first(where: { $0.name == mount.name })?.hostPath?.path,
        (source + "/").hasPrefix(bytes: "/dev/")
      else { continue }
      deviceNodes.append(
        DeviceNode(
          path: mount.mountPath, hostPath: source, permissions: mount.readOnly ? "r" : access))
    }
  }

  var json: JSONValue {
    let nodes = deviceNodes.map { node in
      JSONValue.objectOmittingNils([
        "path": .string(node.path), "hostPath": .string(node.hostPath),
        "permissions": .string(node.permissions), "fileMode": node.mode.map { .integer($0) },
        "uid": node.user.map { .integer($0) }, "gid": node.group.map { .integer($0) },
      ])
    }
    let mounts = mounts.map { mount -> JSONValue in
      [
        "hostPath": .string(mount.source), "containerPath": .string(mount.target),
        "type": .string(mount.type), "options": .strings(mount.options),
      ]
    }
    let hooks = hooks.map { hook in
      var entry = hook.command.object ?? JSONObject()
      entry["hookName"] = .string(hook.name)
      return JSONValue.object(entry)
    }
    return [
      "env": .strings(environment), "deviceNodes": .array(nodes), "mounts": .array(mounts),
      "hooks": .array(hooks), "additionalGids": .array(groups.map { .integer($0) }),
    ]
  }

  /// Adds other edits. Their device files and mounts replace those at the same paths.
  public mutating func append(_ other: ContainerEdits) {
    environment += other.environment
    groups += other.groups
    let (paths, targets) = (Set(other.deviceNodes.map(\.path)), Set(other.mounts.map(\.target)))
    deviceNodes = deviceNodes.filter { !paths.contains($0.path) } + other.deviceNodes
    mounts = mounts.filter { !targets.contains($0.target) } + other.mounts
    hooks += other.hooks.filter { !hooks.contains($0) }
  }

  /// The entries for `mounts` in config.json, parents first.
  var runtimeMounts: [JSONValue] {
    mounts.sorted {
      VolumePath.components($0.target).count < VolumePath.components($1.target).count
    }.map {
      [
        "destination": .string($0.target), "type": .string($0.type), "source": .string($0.source),
        "options": .strings($0.options),
      ]
    }
  }

  /// The value of `hooks` in config.json; nil if there are none.
  var runtimeHooks: JSONValue? {
    var byName = JSONObject()
    for hook in hooks {
      byName[hook.name] = .array((byName[hook.name]?.array ?? []) + [hook.command])
    }
    return hooks.isEmpty ? nil : .object(byName)
  }
}
