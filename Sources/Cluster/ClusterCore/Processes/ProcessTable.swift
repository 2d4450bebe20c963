public import Base
import JSON

/// The processes that `keelson supervise` keeps running, stored in `run/processes.json`.
public struct ProcessTable: Hashable, Sendable {
  public struct Row: Hashable, JSONRecord {
    public var name: String
    /// The program's path, then its arguments.
    public var arguments: [String]
    /// Whether a node agent runs the process as a static pod, instead of the supervisor.
    public var isPod = false
    /// Whether the process belongs to an add-on, whose row can be added or removed while the
    /// cluster runs.
    public var isAddOn = false

    /// The program and its arguments, without the `nsenter` prefix.
    public var command: [String] {
      arguments[0].hasSuffix("/nsenter") ? Array(arguments.dropFirst(2)) : arguments
    }

    public static let jsonDefaults = Row(name: "", arguments: [])
    public static let jsonMembers: Members = [
      .required("name", \.name) { $0.isEmpty || $0.contains(byte: "/") ? nil : $0 },
      .optional("isPod", \.isPod), .optional("isAddOn", \.isAddOn),
      .required("arguments", \.arguments) { $0.first?.hasPrefix(bytes: "/") == true ? $0 : nil },
    ]
  }

  public var rows: [Row]
  /// The program that the supervisor executes on SIGHUP. Stored format: a table may lack it.
  public var program: String?

  /// The name of the supervisor among a host's processes.
  public static let supervisorName = "supervise"
  /// The subcommand that writes the PID file of a static pod.
  public static let recordPIDCommand = "__recorded"
  private static let format = "keelson.processes/1"

  public init(rows: [Row], program: String? = nil) {
    self.rows = rows
    self.program = program
  }

  public subscript(name: String) -> Row? { rows.first { $0.name == name } }

  public var encoded: Bytes {
    let value: JSONValue = [
      "format": Self.format.json, "program": program.json, "processes": rows.json,
    ]
    return Bytes(value.text(.indented) + "\n")
  }

  public init(decoding bytes: Bytes) throws(ClusterFileError) {
    let value = try JSONValue(clusterFile: bytes)
    guard value["format"]?.string == Self.format else { throw .invalid(field: "format") }
    let processes = value["processes"]?.array ?? []
    self.init(rows: processes.compactMap(Row.decode), program: value["program"]?.string)
    guard rows.count == processes.count else { throw .invalid(field: "processes") }
  }

  /// Returns the static pod for a component. It runs as a host process, so it needs no image.
  static func staticPodManifest(of row: Row, in directory: ClusterDirectory) -> JSONValue {
    let command =
      [row.arguments[0], Self.recordPIDCommand, directory.pidFile(of: row.name)] + row.arguments
    let container: JSONValue = [
      "name": .string(row.arguments[1]), "image": "none",
      // Kubernetes would interpret `$` as the start of a variable reference.
      "command": .array(command.map { .string($0.replacing(bytes: "$", with: "$$")) }),
    ]
    return [
      "apiVersion": "v1", "kind": "Pod",
      "metadata": [
        "name": .string(row.name), "namespace": "kube-system",
        "labels": ["component": .string(row.arguments[1]), "tier": "control-plane"],
      ],
      "spec": [
        "containers": [container], "hostNetwork": true, "restartPolicy": "Always",
        "priorityClassName": "system-node-critical", "priority": 2_000_001_000,
      ],
    ]
  }
}
