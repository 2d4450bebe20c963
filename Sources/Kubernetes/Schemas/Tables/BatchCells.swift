import Base
import JSON
import Objects

extension TableRows {
  static let batch: [String: TableRows] = ["jobs": job, "cronjobs": cronJob]

  private static let job = TableRows([
    .name, .init("Status", "Status of the Job."),
    .init("Completions", "Succeeded pods out of the required completions."),
    .init("Duration", "How long the Job has run."), .age, .containers, .images, .selector,
  ]) { row in
    [row.name, .string(state(of: row)), .string(completions(of: row)), .string(duration(of: row))]
      + [row.age] + containerCells(row.spec?["template"]?["spec"])
      + [.string(LabelTerms.text(row.spec?["selector"]))]
  }

  private static func state(of row: TableRow) -> String {
    func isTrue(_ type: String) -> Bool { row.condition(type)?["status"]?.string == "True" }
    if isTrue("Complete") { return "Complete" }
    if isTrue("Failed") { return "Failed" }
    if row.object.meta.isBeingDeleted { return "Terminating" }
    for type in ["Suspended", "FailureTarget", "SuccessCriteriaMet"] where isTrue(type) {
      return type
    }
    return "Running"
  }

  private static func completions(of row: TableRow) -> String {
    let succeeded = row.status?["succeeded"]?.int64 ?? 0
    if let desired = row.spec?["completions"]?.int64 { return "\(succeeded)/\(desired)" }
    let parallel = row.spec?["parallelism"]?.int64 ?? 0
    return parallel > 1 ? "\(succeeded)/1 of \(parallel)" : "\(succeeded)/1"
  }

  private static func duration(of row: TableRow) -> String {
    guard let start = TableRow.time(row.status?["startTime"]) else { return "" }
    return Age.text(since: start, now: TableRow.time(row.status?["completionTime"]) ?? row.now)
  }

  private static let cronJob = TableRows([
    .name, .init("Schedule", "The schedule, in cron format."),
    .init("Timezone", "The time zone of the schedule."),
    .init("Suspend", .boolean, "Whether the creation of Jobs is suspended."),
    .init("Active", .integer, "Number of running Jobs."),
    .init("Last Schedule", "Time since the last Job was scheduled."), .age, .containers, .images,
    .selector,
  ]) { row in
    let suspend = row.spec?["suspend"]?.bool.map { $0 ? "True" : "False" }
    let active = row.status?["active"]?.array?.count ?? 0
    return [
      row.name, .string(row.spec?["schedule"]?.string ?? ""),
      .string(row.spec?["timeZone"]?.string ?? CellPlaceholder.none),
      .string(suspend ?? CellPlaceholder.unset),
      .number(Int64(active)),
      .string(row.since(row.status?["lastScheduleTime"]) ?? CellPlaceholder.none),
      row.age,
    ] + containerCells(row.spec?["jobTemplate"]?["spec"]?["template"]?["spec"]) + [
      .string(CellPlaceholder.none)
    ]
  }
}
