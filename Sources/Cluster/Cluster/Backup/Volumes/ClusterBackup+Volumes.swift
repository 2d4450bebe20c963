import Base
import ClusterCore
import CommandKit
import JSON
import Linux

extension ClusterBackup {
  /// Writes the backup. Set `replacesCopy` if it will overwrite a backup elsewhere, such as in S3.
  func write(to path: String, includingVolumes: Bool, replacesCopy: Bool = false) async throws
    -> BackupArchive
  {
    try await write(to: path) { writer, urls in
      guard includingVolumes else { return }
      let index = try await writeVolumes(to: writer, storeURLs: urls)
      if let failure = index.failures.values.min(), replacesCopy || Files.exists(path) {
        throw CommandError(
          "the existing backup was kept, because the new one is incomplete: \(failure)",
          advice: "fix the error, or choose another name")
      }
      try writer.beginEntry(VolumeBackup.indexPath)
      try writer.write(Bytes(index.json.text(.indented) + "\n"))
    }
  }

  private func writeVolumes(to writer: BackupWriter, storeURLs: [String]) async throws
    -> VolumeIndex
  {
    try plan.requireControlPlane()
    let shell = HostShell(directory, loop: loop, steps: steps ?? StepPrinter())
    shell.recovery.writer = writer
    let backup = VolumeBackup(
      stoppedNodes: endpoints == nil ? [] : plan.nodes, reportsSteps: steps != nil)
    do {
      return try await shell.run([
        .file(.readAll), .withStore(of: plan, at: storeURLs, backup.steps),
      ])
      .recovery.index
    } catch let failure as BackupWriter.Failure {
      throw failure.cause
    }
  }
}

extension OmittedVolumes {
  func warn(about backup: String) { printError("Warning: \(message(about: backup)); \(fix)") }
}
