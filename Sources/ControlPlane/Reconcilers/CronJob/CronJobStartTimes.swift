import Base
import JSON
import ObjectRules
import Objects

/// The due start time of a CronJob, and the next one.
struct CronJobStartTimes {
  let schedule: CronSchedule
  /// The most recent scheduled time whose Job has not been started. Nil if there is none, or if
  /// `startingDeadlineSeconds` has passed.
  let due: WallTime?
  let next: WallTime?
  /// Starts up to this time have either happened or missed their deadline.
  private let handledUntil: WallTime

  /// A schedule that validation rejects, but that another release may have stored.
  struct InvalidSchedule: Error {
    let reason: String
    let message: String
  }

  /// Kubernetes warns of clock skew after this many missed starts.
  private static let missedStartsMax = 100

  init(of cronJob: StoredObject, now: WallTime) throws(InvalidSchedule) {
    let spec = BatchV1.CronJob(cronJob).spec
    schedule = try Self.parseSchedule(of: spec)
    let previous =
      BatchV1.CronJob(cronJob).status.lastScheduleTime ?? cronJob.meta.creationTime ?? now
    // Deadlines have a resolution of one second. Otherwise a deadline of 0 could never be met.
    let expired = spec.startingDeadlineSeconds?.asCount.map { now.adding(seconds: -$0 - 1) }
    let handledUntil = max(previous, expired ?? previous)
    let latest = schedule.latestStart(after: previous, by: now)
    due = latest.flatMap { $0 > handledUntil ? $0 : nil }
    next = schedule.nextStart(after: latest ?? previous)
    self.handledUntil = handledUntil
  }

  var hasMissedMany: Bool {
    guard let due else { return false }
    let starts = sequence(first: handledUntil, next: schedule.nextStart).dropFirst()
    return starts.prefix(Self.missedStartsMax).allSatisfy { $0 < due }
  }

  private static func parseSchedule(of spec: BatchV1.CronJobSpec) throws(InvalidSchedule)
    -> CronSchedule
  {
    let name = spec.timeZone ?? "UTC"
    guard let zone = TimeZoneRules.named(name) else {
      throw InvalidSchedule(
        reason: "UnknownTimeZone",
        message: "invalid timeZone: \(GoStringFormatting.quoted(name)): unknown time zone \(name)")
    }
    let text = spec.schedule
    do {
      return try CronSchedule(text, in: zone)
    } catch {
      throw InvalidSchedule(
        reason: "UnparseableSchedule",
        message: "unparseable schedule: \(GoStringFormatting.quoted(text)) : \(error.text)")
    }
  }
}
