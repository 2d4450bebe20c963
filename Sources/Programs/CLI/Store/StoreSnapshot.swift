import Base
import CommandKit
import StoreCommands
import StoreServer

/// The subcommands of `keelson store snapshot` that operate on a file, without contacting a member.
extension Command {
  static let snapshotStatus = Command(
    "status", summary: "Verify a snapshot and show its hash, revision, key count and size.",
    operands: .files
  ) {
    var flags = FlagSet(command: "keelson store snapshot status", operands: "FILE")
    flags.declare(
      "write-out", letter: "w", .text, default: "simple",
      help: "output format: simple, json, fields or table")
    return flags
  } run: { flags, arguments in
    runOnBackup(flags, arguments) { values, backup in
      let status = try backup.status()
      let summary = BackupSummary(
        hash: status.hash, revision: status.revision, keys: status.keys, bytes: status.bytes)
      printOutput(try summary.text(format: values.text("write-out")), terminator: "")
    }
  }

  static let snapshotRestore = Command(
    "restore", summary: "Restore a member's data directory from a Keelson or etcd snapshot.",
    operands: .files
  ) {
    BackupRestore.flags
  } run: { flags, arguments in
    runOnBackup(flags, arguments) { values, backup in
      let outcome = try BackupRestore(values).run(from: backup)
      let (saved, first) = outcome.revisions
      printOutput("Restored \(outcome.keys) keys at revision \(saved) into \(outcome.directory).")
      if first != saved {
        printOutput("The revision is now \(first), which forces clients to list their keys again.")
      }
      if let previous = outcome.oldDataDirectory {
        printOutput("The previous data was moved to \(previous).")
      } else {
        printOutput(
          "Running members are not affected. For the next steps, see 'keelson help snapshots'.")
      }
    }
  }

  private static func runOnBackup(
    _ flags: FlagSet, _ arguments: [String], _ body: (FlagValues, BackupFile) throws -> Void
  ) -> Int32 {
    runCommand(flags, arguments) { values in
      do {
        guard values.operands.count == 1 else {
          throw CommandFailure(.badArguments, "expected one argument: the snapshot file")
        }
        try body(values, BackupFile(values.operands[0]))
        return 0
      } catch {
        let failure = error as? CommandFailure ?? CommandFailure(.error, "\(error)")
        printError(String(failure.text.dropLast()))
        return failure.code.rawValue
      }
    }
  }
}
