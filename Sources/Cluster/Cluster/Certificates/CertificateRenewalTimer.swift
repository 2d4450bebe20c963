import Base
import CommandKit
import EventLoop
import Linux

/// The supervisor's timer that renews certificates and rotates CAs when they are due.
final class CertificateRenewalTimer {
  private let directory: ClusterDirectory
  private let loop: EventLoop
  private let logger: Logger
  private var timer: LoopTimer?
  /// The wall clock period during which the certificate files do not need to be checked.
  private var idlePeriod: Range<WallTime>?
  /// The idle period that the supervisor was started with. Nil after the first `syncSoon`.
  private var initialIdlePeriod: Range<WallTime>?

  /// The interval between checks of the wall clock. Timers ignore system suspension and clock
  /// adjustments.
  private static let clockCheckInterval = Duration.seconds(10)
  private static let retryDelay = Duration.seconds(30)

  init(
    directory: ClusterDirectory, lastSync: CompletedCertificateSync?, loop: EventLoop,
    logger: Logger
  ) {
    (self.directory, self.loop, self.logger) = (directory, loop, logger)
    initialIdlePeriod = lastSync?.idlePeriod
  }

  /// Schedules a sync, because the validity settings may have changed. It is delayed because `up`
  /// has just synced the files, and the starting processes need the CPU. The first one is replaced
  /// by `lastSync`, if there is one.
  func syncSoon() {
    idlePeriod = initialIdlePeriod.take()
    scheduleCheck(after: .seconds(2))
  }

  private func scheduleCheck(after delay: Duration) {
    if let timer { loop.cancel(timer) }
    timer = loop.schedule(after: delay) { [weak self] in self?.syncIfDue() }
  }

  private func syncIfDue() {
    let now = Machine.wallTime()
    let idlePeriod = idlePeriod.flatMap { $0.contains(now) ? $0 : nil } ?? syncCertificates(at: now)
    self.idlePeriod = idlePeriod
    let remaining = Duration.milliseconds(idlePeriod.upperBound.milliseconds - now.milliseconds)
    scheduleCheck(after: min(Self.clockCheckInterval, remaining))
  }

  private func syncCertificates(at now: WallTime) -> Range<WallTime> {
    do {
      // In a multi-host cluster, the host agent renews the certificates.
      guard let plan = try ClusterPlan.read(directory), plan.membership == nil else {
        return CompletedCertificateSync(time: now).idlePeriod
      }
      let outcome = try CertificateSync(plan: plan, directory: directory).run()
      for (domain, step) in outcome.steps {
        logger.info(step.resultDescription, ["ca": domain.caName])
      }
      if outcome.issuedCount > 0 {
        logger.info("certificates renewed", ["count": outcome.issuedCount])
      }
      return CompletedCertificateSync(time: now, nextDue: outcome.nextDue).idlePeriod
    } catch {
      logger.error("failed to renew certificates", ["error": error.messageWithoutAdvice])
      return now..<WallTime(milliseconds: now.milliseconds + Self.retryDelay.milliseconds)
    }
  }
}
