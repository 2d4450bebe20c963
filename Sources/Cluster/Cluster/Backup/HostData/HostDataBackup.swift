import AddOnBundles
import Base
import ClusterCore
import CommandKit
import Linux

/// Adds this host's cluster history and add-on data to a backup archive. A directory that cannot be
/// copied is recorded, and does not prevent the backup.
struct HostDataBackup {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let steps: StepPrinter?

  /// An open file, and its path relative to the directory.
  private final class SourceFile {
    let name: String
    let descriptor: FileDescriptor
    let sizeBytes: UInt64

    init(_ name: String, in root: String) throws(Errno) {
      let descriptor = try Files.open("\(root)/\(name)", [.read, .noFollow, .nonblocking])
      (self.name, sizeBytes) = (name, try descriptor.status().size)
      self.descriptor = descriptor
    }
  }

  private static let attemptsMax = 10

  /// `destination` is the directory of the archive. `earlier` are the omissions to record too.
  func write(to writer: BackupWriter, on destination: String, after earlier: [String]) throws {
    var omissions = earlier.map { $0 + "\n" }.joined()
    for data in [.history] + AddOn.all.map({ HostDataDirectory.addOn($0.name) }) {
      guard let root = data.path(plan, in: directory), Files.exists(root) else { continue }
      do {
        let files = try openFiles(data, in: root)
        // Leave enough space for the next backup of the store.
        let bytes = files.reduce(0) { $0 + $1.sizeBytes } * 2
        try BackupDiskReserve.requireFreeSpace(writing: Int(clamping: bytes), to: destination)
        for file in files { try copy(file, as: data.entryPrefix + file.name, to: writer) }
        if !files.isEmpty { steps?.printStep("data", "saved \(data)") }
      } catch let error as BackupWriter.Failure {
        throw error.cause
      } catch {
        let reason = (error as? CommandError)?.message ?? "cannot read \(root): \(error)"
        omissions += "\(data): \(reason.filter { !$0.isNewline })\n"
      }
    }
    guard !omissions.isEmpty else { return }
    try writer.beginEntry(HostDataDirectory.omissionsPath)
    try writer.write(Bytes(omissions))
  }

  private func copy(_ file: SourceFile, as entry: String, to writer: BackupWriter) throws {
    try BackupWriter.Failure.wrappingErrors { try writer.beginEntry(entry) }
    for offset in stride(from: 0, to: file.sizeBytes, by: 1 << 20) {
      let part = try file.descriptor.read(Int(min(1 << 20, file.sizeBytes - offset)), at: offset)
      try BackupWriter.Failure.wrappingErrors { try writer.write(part) }
    }
  }

  /// Opens all files, and retries if any is added or removed meanwhile. Their writers only append
  /// to them or replace them, so the copy is crash-consistent.
  private func openFiles(_ data: HostDataDirectory, in root: String) throws -> [SourceFile] {
    for _ in 0..<Self.attemptsMax {
      do throws(Errno) {
        let names = try data.fileNames(in: root)
        let files = try names.map { name throws(Errno) in try SourceFile(name, in: root) }
        guard try data.fileNames(in: root) == names else { continue }
        guard names.allSatisfy({ BackupFormat.isValid(path: data.entryPrefix + $0) }) else {
          throw .invalid
        }
        return files
      } catch {
        guard error == .notFound else { throw error }
      }
    }
    throw CommandError("the files in \(root) keep changing")
  }
}

extension HostDataDirectory {
  /// Returns the directory of this data, or nil if the host cannot have the data. Only the first
  /// API server's copy of the history is used.
  func path(_ plan: ClusterPlan, in directory: ClusterDirectory) -> String? {
    switch self {
    case .history: plan.apiServers.first.map { "\(directory.history)/\($0.name)" }
    case .addOn(let name): "\(directory.addOns)/\(name)/data"
    }
  }

  /// Lists the files to copy. The history's manifest comes first, so that it does not refer to data
  /// that is missing from the copied segments.
  func fileNames(in root: String) throws(Errno) -> [String] {
    var (names, pending): ([String], [String]) = ([], try Files.list(root))
    while let name = pending.popLast() {
      guard !name.hasSuffix(bytes: ".new") else { continue }
      switch try Files.status("\(root)/\(name)", followLinks: false).kind {
      case .file: names.append(name)
      // The subdirectories of the history belong to earlier stores.
      case .directory where self != .history:
        pending += try Files.list("\(root)/\(name)").map { "\(name)/\($0)" }
      default: continue
      }
    }
    return names.sorted(by: >)
  }
}

extension BackupArchive {
  /// The host data in the archive, except directories that were only partly copied.
  var hostData: [HostDataDirectory] {
    Set(entries.compactMap { HostDataDirectory(entry: $0.path) })
      .filter { data in !omittedHostData.contains { $0.hasPrefix(bytes: "\(data):") } }
      .sorted { $0.entryPrefix < $1.entryPrefix }
  }
}
