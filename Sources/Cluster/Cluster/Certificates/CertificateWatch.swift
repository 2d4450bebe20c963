import Base
import CommandKit
import EventLoop
import Linux

/// The supervisor's part in the upkeep of certificates: it sees to them when something falls due.
final class CertificateWatch {
  private let folder: ClusterDirectory
  private let loop: EventLoop
  private let logger: Logger
  private var timer: LoopTimer?
  /// Within these times of the wall clock the files need no look.
  private var rest: Range<WallTime>?

  /// Timers do not count a suspension and do not follow a clock that is set, so the clock is read
  /// this often.
  private static let glanceInterval = Duration.seconds(10)
  /// `keelson certs` may have brought a step forward, or somebody may have removed a file.
  private static let restMax = Duration.seconds(3600)
  private static let retryDelay = Duration.seconds(30)

  init(folder: ClusterDirectory, loop: EventLoop, logger: Logger) {
    self.folder = folder
    self.loop = loop
    self.logger = logger
  }

  /// Has the files looked at soon, since the cluster's terms may have changed. `up` has just seen
  /// to them, and the processes that it starts need the processor more.
  func lookSoon() {
    rest = nil
    glance(after: .seconds(2))
  }

  private func glance(after delay: Duration) {
    if let timer { loop.cancel(timer) }
    timer = loop.schedule(after: delay) { [weak self] in self?.glance() }
  }

  private func glance() {
    let now = Machine.wallTime()
    let rest = rest.flatMap { $0.contains(now) ? $0 : nil } ?? look(at: now)
    self.rest = rest
    glance(
      after: min(
        Self.glanceInterval, .milliseconds(rest.upperBound.milliseconds - now.milliseconds)))
  }

  private func look(at now: WallTime) -> Range<WallTime> {
    func later(by time: Duration) -> WallTime {
      WallTime(milliseconds: now.milliseconds + time.milliseconds)
    }
    do {
      // On one host of several the keeper sees to them.
      guard let plan = try ClusterPlan.read(folder), plan.membership == nil else {
        return now..<later(by: Self.restMax)
      }
      let outcome = try CertificateUpkeep(plan: plan, folder: folder).run()
      for (domain, step) in outcome.steps { logger.info(step.result, ["ca": domain.authority]) }
      if outcome.made > 0 { logger.info("certificates renewed", ["count": outcome.made]) }
      return now..<max(later(by: .seconds(1)), min(outcome.nextDue, later(by: Self.restMax)))
    } catch {
      let reason = (error as? CommandError)?.message ?? "\(error)"
      logger.error("failed to renew certificates", ["error": reason])
      return now..<later(by: Self.retryDelay)
    }
  }
}
