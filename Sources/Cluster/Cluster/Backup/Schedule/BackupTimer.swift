import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux

/// Starts `keelson backups __scheduled` from the cluster supervisor. A backup runs in a process of
/// its own, so that it cannot delay restarts or certificate renewal.
final class BackupTimer {
  private let directory: ClusterDirectory
  private let loop: EventLoop
  private let logger: Logger
  private var timer: LoopTimer?

  /// Replacing this file in the `run` directory makes the supervisor check the schedule at once.
  static let triggerName = "backup-settings-changed"
  /// The delay before the first check. A cluster that has just started needs the CPU, and a new
  /// cluster has no data to lose yet.
  private static let firstDelay = Duration.seconds(300)
  private static let interval = Duration.seconds(60)

  init(directory: ClusterDirectory, loop: EventLoop, logger: Logger) {
    (self.directory, self.loop, self.logger) = (directory, loop, logger)
    scheduleCheck(after: Self.firstDelay)
  }

  func spawnScheduledBackup() {
    scheduleCheck(after: Self.interval)
    do {
      guard try ClusterPlan.read(directory)?.roles.contains(.controlPlane) == true else { return }
      // This path refers to the running program even after its file is replaced.
      var program = ProcessSpecification("/proc/self/exe")
      program.arguments = ["keelson", "backups", "__scheduled", "--dir", directory.path]
      program.descriptors = [nil, StandardStream.error.rawValue, StandardStream.error.rawValue]
      program.environment = Machine.environment.filter { !$0.hasPrefix("KEELSON_") }
      program.deathSignal = .kill
      // There is no need to wait for the process, because the supervisor reaps all its children.
      _ = try Process.spawn(program)
    } catch {
      logger.error("failed to start a scheduled backup", ["error": "\(error)"])
    }
  }

  private func scheduleCheck(after delay: Duration) {
    if let timer { loop.cancel(timer) }
    timer = loop.schedule(after: delay) { [weak self] in self?.spawnScheduledBackup() }
  }
}
