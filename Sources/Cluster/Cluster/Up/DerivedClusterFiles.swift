import Base
import CommandKit
import JSON
import Linux

/// Writes the files that are derived from a host's `ClusterPlan`: the process table and the store
/// client configuration.
struct DerivedClusterFiles {
  let directory: ClusterDirectory

  /// Writes the files from the current plan on disk, because the host agent may have changed the
  /// server list. `program` is the executable that the processes run; nil means this executable.
  @discardableResult func writeAll(program: String? = nil) throws -> ProcessTable {
    try directory.withFilesLocked {
      let plan = try ClusterPlan.readExisting(in: directory)
      // The initial roles of a new store. An existing store's roles are updated once it runs.
      if !Files.exists(directory.rolesFile) {
        try Files.update(directory.rolesFile, to: DefaultCertificateRoles.document)
      }
      try Files.update(directory.clientFile, to: plan.clientFileContents(directory: directory))
      let table = try ClusterCommandLines(plan, directory: directory, program: program).table
      try write(table, of: plan)
      return table
    }
  }

  /// Writes the process table and the static pod manifests. Each write also makes the supervisor
  /// check the certificates.
  func write(_ table: ProcessTable, of plan: ClusterPlan) throws {
    try Files.replace(directory.processesFile, with: table.encoded)
    for row in table.rows where row.isPod {
      let path = "\(directory.nodePath(plan.nodes[0]))/manifests/\(row.name).yaml"
      try Files.update(path, to: Bytes(staticPodManifest(of: row).yaml))
    }
  }

  func readProcessTable(at path: String? = nil) throws -> ProcessTable {
    let path = path ?? directory.processesFile
    return try CommandError.withContext("cannot read \(path)") {
      try ProcessTable(decoding: Files.read(path))
    }
  }

  /// Returns the static pod for a component. It runs as a host process, so it needs no image.
  private func staticPodManifest(of row: ProcessTable.Row) -> JSONValue {
    let command =
      [row.arguments[0], Command.recordPID.name, directory.pidFile(of: row.name)] + row.arguments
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
