import Base
import CommandKit
import JSON
import Linux

/// Writes the files that follow from a host's plan: what is to run, and where clients find the
/// store.
struct ClusterFiles {
  let directory: ClusterDirectory

  /// Goes by the plan that the folder has at this moment, since the keeper may have learnt of a
  /// server. `program` is what the processes run; nil stands for this one.
  @discardableResult
  func write(program: String? = nil) throws -> ProcessTable {
    try directory.withFilesLocked {
      let plan = try ClusterPlan.existing(in: directory)
      // What the store is seeded with; a store that is there keeps its own until it runs.
      if !Files.exists(directory.rolesFile) {
        try Files.update(directory.rolesFile, to: ClusterRoles.document)
      }
      try Files.update(directory.clientFile, to: plan.clientFile(directory: directory))
      let table = try ClusterCommands(plan, directory: directory, program: program).table
      try write(table, of: plan)
      return table
    }
  }

  /// The supervisor takes each writing of the table as a sign to look at the certificates.
  func write(_ table: ProcessTable, of plan: ClusterPlan) throws {
    try Files.replace(directory.processesFile, with: table.encoded)
    for row in table.rows where row.isPod {
      let path = "\(directory.node(plan.nodes[0]))/manifests/\(row.name).yaml"
      try Files.update(path, to: Bytes(manifest(of: row).yaml))
    }
  }

  func table(at path: String? = nil) throws -> ProcessTable {
    let path = path ?? directory.processesFile
    do {
      return try ProcessTable(decoding: try Files.read(path))
    } catch {
      throw CommandError("cannot read \(path): \(error)")
    }
  }

  /// The pod is a process of the host, so it needs no image.
  private func manifest(of row: ProcessTable.Row) -> JSONValue {
    let command =
      [row.arguments[0], Command.recordPID.name, directory.pidFile(of: row.name)] + row.arguments
    let container: JSONValue = [
      "name": .string(row.arguments[1]), "image": "none",
      // Kubernetes would take a dollar for the start of a variable.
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
