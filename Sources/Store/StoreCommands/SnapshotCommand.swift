import Base
import Cryptography
import EtcdAPI
import Linux
import StoreClient

extension StoreCommand {
  static let snapshotSave = StoreCommand(
    "snapshot", "save", operands: "FILE",
    summary: "Save a snapshot (backup) of the store to a file."
  ) { (values, session) async throws(CommandFailure) in
    let path = try values.requireOneOperand("snapshot save expects one argument: the file to write")
    // Use the most up-to-date member, because a partitioned one would send stale data.
    let newest = try await session.fetchEndpointStatuses().max {
      $0.response.raftAppliedIndex < $1.response.raftAppliedIndex
    }
    let client = try session.makeClient(
      session.configuration.withOnly(endpoint: newest?.endpoint ?? ""))
    try await PartialBackupFile(for: path).save(from: client.backup())
    session.console.write(Bytes("Snapshot saved at \(path)\n"))
  }
}

/// A backup being written to a temporary file, which is renamed once it is complete, verified and
/// synced.
private final class PartialBackupFile {
  private let path: String
  private let file: FileDescriptor
  private var isComplete = false

  init(for path: String) throws(CommandFailure) {
    self.path = path
    do {
      file = try Files.open(path + ".part", [.write, .create, .truncate])
    } catch {
      throw CommandFailure(.io, "could not open \(path).part: \(error)")
    }
  }

  deinit {
    guard !isComplete else { return }
    // Ignore an error here, so that the original failure is the one reported.
    try? Files.remove(path + ".part")
  }

  func save(from backup: StoreBackup) async throws(CommandFailure) {
    try await backup.write(to: file, named: path)
    do {
      try file.sync()
      try Files.rename(path + ".part", to: path)
      isComplete = true
      try Files.syncDirectory(Files.directory(of: path))
    } catch {
      throw CommandFailure(.io, "could not write \(path): \(error)")
    }
  }
}

extension StoreBackup {
  /// Writes the whole backup to `file` and verifies its checksum. `name` appears in errors.
  func write(to file: borrowing FileDescriptor, named name: String) async throws(CommandFailure) {
    let digest = Digest(.sha256)
    // The checksum is the last message, so a message is hashed only when another one follows.
    var last = Bytes()
    while let chunk = try await nextChunk() {
      do { try file.write(chunk) } catch {
        throw CommandFailure(.io, "could not write \(name): \(error)")
      }
      digest.update(last)
      last = chunk
    }
    guard last == digest.finish() else {
      throw CommandFailure(
        .error, "the snapshot does not match its SHA-256 checksum; nothing was saved")
    }
  }

  private func nextChunk() async throws(CommandFailure) -> Bytes? {
    do { return try await next() } catch { throw CommandFailure(error) }
  }
}
