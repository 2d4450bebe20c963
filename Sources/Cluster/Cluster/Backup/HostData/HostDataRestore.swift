import Base
import ClusterCore
import CommandKit
import Linux

/// Restores the cluster history and the add-on data that this host lacks. Each directory is
/// restored atomically, and a failure does not prevent the cluster's restore.
struct HostDataRestore {
  private let archive: BackupArchive
  private let steps: StepPrinter
  private var targets: [HostDataDirectory: String] = [:]

  private static let stagingSuffix = ".restoring"

  init(archive: BackupArchive, plan: ClusterPlan, directory: ClusterDirectory, steps: StepPrinter)
    throws
  {
    (self.archive, self.steps) = (archive, steps)
    for data in archive.hostData {
      guard let path = data.path(plan, in: directory),
        try !Files.exists(path) || Files.list(path).isEmpty
      else { continue }
      targets[data] = path
    }
  }

  /// Returns whether everything was restored.
  func install() -> Bool {
    guard !targets.isEmpty else { return true }
    do {
      try extractToStaging()
      for (data, path) in targets.sorted(by: { $0.value < $1.value }) {
        try Files.syncFileSystem(of: path + Self.stagingSuffix)
        try Files.rename(path + Self.stagingSuffix, to: path)
        try Files.syncDirectory(Files.directory(of: path))
        steps.printStep("data", "restored \(data)")
      }
      return true
    } catch {
      for (data, path) in targets where (try? Files.list(path))?.isEmpty != false {
        try? Files.removeTree(path + Self.stagingSuffix)
        printError("Warning: the restore continues without \(data): \(error)")
      }
      return false
    }
  }

  private func extractToStaging() throws {
    for path in targets.values { try Files.removeTree(path + Self.stagingSuffix) }
    var file: FileDescriptor?
    try archive.readEntries(prefix: HostDataDirectory.prefix) { event in
      switch event {
      case .begin(let entry):
        guard let path = stagingPath(of: entry) else { return }
        try Files.makeDirectories(Files.directory(of: path))
        file = try Files.open(path, [.write, .create, .exclusive])
      case .contents(let bytes):
        guard let path = file?.procPath else { return }
        try BackupDiskReserve.requireFreeSpace(writing: bytes.count, to: path)
        try file?.write(bytes)
      case .end: file = nil
      }
    }
  }

  private func stagingPath(of entry: String) -> String? {
    guard let data = HostDataDirectory(entry: entry), let path = targets[data],
      let name = entry.removingPrefix(data.entryPrefix)
    else { return nil }
    return "\(path)\(Self.stagingSuffix)/\(name)"
  }
}
