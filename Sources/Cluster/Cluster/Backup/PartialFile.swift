import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux

/// A backup file that gets its name only after it is complete, synced and verified. Otherwise, it
/// is removed.
final class PartialFile {
  let path: String
  /// Whether a write fails if it would use the `BackupDiskReserve`.
  private let keepsReserve: Bool
  private let partialPath: String
  private let file: FileDescriptor

  /// The suffix of a file that is being written, or whose writer was killed.
  static let suffix = ".partial"

  init(for path: String, keepsReserve: Bool) throws {
    // Each writer has a file of its own, so that it never writes into another's.
    let partialPath = "\(path).\(Hex.encode(SecureRandom.bytes(4)))\(Self.suffix)"
    file = try CommandError.withContext("cannot create the backup \(path)") {
      try Files.removeOnTermination(partialPath)
      return try Files.open(partialPath, [.write, .create, .exclusive], mode: 0o600)
    }
    (self.path, self.partialPath, self.keepsReserve) = (path, partialPath, keepsReserve)
  }

  deinit {
    // Ignore errors: either the file has its name, or an earlier error is being reported.
    try? Files.remove(partialPath)
  }

  func write(_ bytes: Bytes) throws {
    if keepsReserve {
      try BackupDiskReserve.requireFreeSpace(writing: bytes.count, to: Files.directory(of: path))
    }
    try withErrorContext { try file.write(bytes) }
  }

  /// Syncs the file, passes its temporary path to `verify`, and then gives it its name.
  func finish<Value>(overwrites: Bool, verify: (String) throws -> Value) throws -> Value {
    try withErrorContext { try file.sync() }
    let verified = try verify(partialPath)
    // Unlike a rename, a link fails if the name exists. Some file systems have no links.
    let isLinked = !overwrites && (try? Files.makeHardLink(path, to: partialPath)) != nil
    if !overwrites, !isLinked { try Self.requireWritable(path, overwrites: false) }
    try withErrorContext {
      try isLinked ? Files.remove(partialPath) : Files.rename(partialPath, to: path)
      try Files.syncDirectory(Files.directory(of: path))
    }
    return verified
  }

  /// Throws if the path is in use. With `overwrites`, it accepts an empty file or a backup, but no
  /// other file, which may be the exported key.
  static func requireWritable(_ path: String, overwrites: Bool) throws {
    guard (try? Files.status(path, followLinks: false)) != nil else { return }
    guard overwrites else {
      throw CommandError(
        "cannot create the backup \(path): the file already exists",
        advice: "choose another name, or use --overwrite")
    }
    guard Files.exists(path), case let start = try Files.open(path, .read).read(64), !start.isEmpty,
      !BackupFormat.isEncrypted(start: start), !start.hasPrefix(Bytes(BackupFormat.manifestPath))
    else { return }
    throw CommandError(
      "cannot replace \(path): it is not a backup", advice: "choose another name, or delete it")
  }

  private func withErrorContext(_ body: () throws -> Void) throws {
    try CommandError.withContext("cannot write the backup \(path)", body)
  }
}
