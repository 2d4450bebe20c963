import Base
import CommandKit
import Linux

/// The `previous` directory, which holds the executable and the process table from before the last
/// upgrade.
struct PreviousVersion {
  let directory: ClusterDirectory

  var program: KeelsonExecutable { KeelsonExecutable(directory.previous + "/keelson") }
  private var tableFile: String { directory.previous + "/processes.json" }
  /// The file that identifies the executable that replaces the saved version.
  private var successorFile: String { directory.previous + "/successor" }

  /// Saves the process table and the old executable, which it copies from a running process because
  /// the file is already replaced. Returns false if only flags change, or if both are saved.
  func saveExecutableAndTable(_ changes: [HostUpgrade.OutdatedProcess], of next: ProcessTable)
    throws -> Bool
  {
    let file = try Files.status(try Machine.executablePath())
    let successor = Bytes("\(file.inode) \(file.size) \(file.modifiedNanoseconds)\n")
    let old = changes.filter { $0.runsOtherProgram && $0.row != nil }
    guard let first = old.first else { return false }
    if Files.exists(successorFile), try Files.read(successorFile) == successor { return false }
    var table = next
    table.program = program.path
    for change in old {
      guard let index = table.rows.firstIndex(where: { $0.name == change.name }) else { continue }
      let namespacePrefix = table.rows[index].arguments.dropLast(table.rows[index].command.count)
      table.rows[index].arguments = namespacePrefix + [program.path] + change.commandLine.arguments
    }
    try Files.update(program.path, to: try Files.read(first.commandLine.program), mode: 0o700)
    try Files.update(tableFile, to: table.encoded)
    try Files.update(successorFile, to: successor)
    return true
  }

  func readProcessTable() throws -> ProcessTable {
    guard Files.exists(successorFile) else {
      throw CommandError("nothing to roll back: no upgrade was applied in \(directory.path)")
    }
    return try DerivedClusterFiles(directory: directory).readProcessTable(at: tableFile)
  }
}
