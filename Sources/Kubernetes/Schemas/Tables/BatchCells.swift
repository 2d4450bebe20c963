import Base
import JSON
import Objects

extension TableDefinition {
  static let batch: [String: TableDefinition] = ["jobs": job, "cronjobs": cronJob]

  private static let job = TableDefinition([
    .name, .init("Status", "Status of the Job."),
    .init("Completions", "Succeeded pods out of the required completions."),
    .init("Duration", "How long the Job has run."), .age, .containers, .images, .selector,
  ]) { row in
    [
      row.name, .string(jobStatus(of: row)), .string(jobCompletions(of: row)),
      .string(jobDuration(of: row)), row.age,
    ] + templateCells(row) + [row.selector]
  }

  private static func jobStatus(of row: TableRow) -> String {
    func isConditionTrue(_ type: String) -> Bool {
      row.condition(type)?["status"]?.string == "True"
    }
    if isConditionTrue("Complete") { return "Complete" }
    if isConditionTrue("Failed") { return "Failed" }
    if row.object.meta.isBeingDeleted { return "Terminating" }
    let types = ["Suspended", "FailureTarget", "SuccessCriteriaMet"]
    return types.first(where: isConditionTrue) ?? "Running"
  }

  private static func jobCompletions(of row: TableRow) -> String {
    let succeeded = row.status?["succeeded"]?.int64 ?? 0
    if let desired = row.spec?["completions"]?.int64 { return "\(succeeded)/\(desired)" }
    let parallel = row.spec?["parallelism"]?.int64 ?? 0
    return parallel > 1 ? "\(succeeded)/1 of \(parallel)" : "\(succeeded)/1"
  }

  private static func jobDuration(of row: TableRow) -> String {
    guard let start = TableRow.parseTime(row.status?["startTime"]) else { return "" }
    return AgeFormatter.text(
      since: start, now: TableRow.parseTime(row.status?["completionTime"]) ?? row.now)
  }

  private static let cronJob = TableDefinition([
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
      .string(suspend ?? CellPlaceholder.unset), .number(Int64(active)),
      .string(row.ageText(row.status?["lastScheduleTime"]) ?? CellPlaceholder.none), row.age,
    ] + containerCells(row.spec?["jobTemplate"]?["spec"]?["template"]?["spec"]) + [
      .string(CellPlaceholder.none)
    ]
  }
}
