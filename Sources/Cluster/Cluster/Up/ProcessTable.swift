import Base
import ClusterCore
import JSON

/// The processes that `keelson supervise` keeps running, stored in `run/processes.json`.
struct ProcessTable: Hashable, Sendable {
  struct Row: Hashable, Sendable {
    var name: String
    /// The program's path, then its arguments.
    var arguments: [String]
    /// Whether a node agent runs the process as a static pod, instead of the supervisor.
    var isPod = false
    /// Whether the process belongs to an add-on, whose row can be added or removed while the
    /// cluster runs.
    var isAddOn = false

    /// The program and its arguments, without the `nsenter` prefix.
    var command: [String] {
      arguments[0].hasSuffix("/nsenter") ? Array(arguments.dropFirst(2)) : arguments
    }
  }

  var rows: [Row]
  /// The program that the supervisor executes on SIGHUP. Stored format: a table may lack it.
  var program: String?

  private static let format = "keelson.processes/1"

  init(rows: [Row], program: String?) {
    self.rows = rows
    self.program = program
  }

  subscript(name: String) -> Row? { rows.first { $0.name == name } }

  var encoded: Bytes {
    let processes = rows.map { row -> JSONValue in
      [
        "name": row.name.json, "isPod": row.isPod.json, "isAddOn": row.isAddOn.json,
        "arguments": row.arguments.json,
      ]
    }
    let value: JSONValue = [
      "format": Self.format.json, "program": program.json, "processes": .array(processes),
    ]
    return Bytes(value.text(.indented) + "\n")
  }

  init(decoding bytes: Bytes) throws(ClusterFileError) {
    let value = try JSONValue(clusterFile: bytes)
    guard value["format"]?.string == Self.format else { throw .invalid(field: "format") }
    rows = []
    program = value["program"]?.string
    for element in value["processes"]?.array ?? [] {
      let arguments = (element["arguments"]?.array ?? []).compactMap(\.string)
      guard let name = element["name"]?.string, !name.isEmpty, !name.contains(byte: "/"),
        arguments.first?.hasPrefix(bytes: "/") == true
      else { throw .invalid(field: "processes") }
      rows.append(
        Row(
          name: name, arguments: arguments, isPod: element["isPod"]?.bool == true,
          isAddOn: element["isAddOn"]?.bool == true))
    }
  }
}
