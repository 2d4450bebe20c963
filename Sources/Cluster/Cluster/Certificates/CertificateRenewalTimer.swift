import Base
import CommandKit
import EventLoop
import Linux

/// The supervisor's part in the upkeep of certificates: it sees to them when something falls due.
final class CertificateRenewalTimer {
  private let directory: ClusterDirectory
  private let loop: EventLoop
  private let logger: Logger
  private var timer: LoopTimer?
  /// Within these times of the wall clock the files need no look.
  private var idlePeriod: Range<WallTime>?

  /// Timers do not count a suspension and do not follow a clock that is set, so the clock is read
  /// this often.
  private static let clockCheckInterval = Duration.seconds(10)
  /// `keelson certs` may have brought a step forward, or somebody may have removed a file.
  private static let idlePeriodMax = Duration.seconds(3600)
  private static let retryDelay = Duration.seconds(30)

  init(directory: ClusterDirectory, loop: EventLoop, logger: Logger) {
    self.directory = directory
    self.loop = loop
    self.logger = logger
  }

  /// Has the files looked at soon, since the cluster's terms may have changed. `up` has just seen
  /// to them, and the processes that it starts need the processor more.
  func syncSoon() {
    idlePeriod = nil
    scheduleCheck(after: .seconds(2))
  }

  private func scheduleCheck(after delay: Duration) {
    if let timer { loop.cancel(timer) }
    timer = loop.schedule(after: delay) { [weak self] in self?.check() }
  }

  private func check() {
    let now = Machine.wallTime()
    let idlePeriod = idlePeriod.flatMap { $0.contains(now) ? $0 : nil } ?? sync(at: now)
    self.idlePeriod = idlePeriod
    scheduleCheck(
      after: min(
        Self.clockCheckInterval,
        .milliseconds(idlePeriod.upperBound.milliseconds - now.milliseconds)))
  }

  private func sync(at now: WallTime) -> Range<WallTime> {
    func later(by time: Duration) -> WallTime {
      WallTime(milliseconds: now.milliseconds + time.milliseconds)
    }
    do {
      // On one host of several the keeper sees to them.
      guard let plan = try ClusterPlan.read(directory), plan.membership == nil else {
        return now..<later(by: Self.idlePeriodMax)
      }
      let outcome = try CertificateSync(plan: plan, directory: directory).run()
      for (domain, step) in outcome.steps {
        logger.info(step.resultDescription, ["ca": domain.caName])
      }
      if outcome.issuedCount > 0 {
        logger.info("certificates renewed", ["count": outcome.issuedCount])
      }
      return now..<max(later(by: .seconds(1)), min(outcome.nextDue, later(by: Self.idlePeriodMax)))
    } catch {
      let reason = (error as? CommandError)?.message ?? "\(error)"
      logger.error("failed to renew certificates", ["error": reason])
      return now..<later(by: Self.retryDelay)
    }
  }
}
