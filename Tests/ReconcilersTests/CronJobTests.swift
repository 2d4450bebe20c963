import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// The expectations follow Kubernetes' documentation (concepts/workloads/controllers/cron-jobs).
@Suite struct `A CronJob` {
  static let hourly = #""schedule": "14 * * * *""#

  /// Returns the scheduled time of each Job, with a star if the status lists it as active.
  func jobs(_ scene: BatchWorld) -> String {
    let active = scene.status?["active"]?.array?.map { $0["uid"]?.string } ?? []
    return scene.world.store.objects(.job).map { job in
      let time = job.meta.annotations[CronJobHistory.scheduledTimeAnnotation]?.dropFirst(11).prefix(
        5)
      return String(time ?? "manual") + (active.contains(job.meta.uid) ? "*" : "")
    }.joined(separator: " ")
  }

  @Test(arguments: [false, true])
  func `a CronJob creates and deletes Jobs according to its policies`(restarting: Bool) {
    let (first, hour) = (BatchWorld.Move.pass(40), BatchWorld.Move.pass(3600))
    let forbid = #", "concurrencyPolicy": "Forbid""#
    let deadline = #", "startingDeadlineSeconds": 10"#
    let limits = #", "successfulJobsHistoryLimit": 2, "jobTemplate": {"spec": {"backoffLimit": 0}}"#
    let rows: [(spec: String, moves: [BatchWorld.Move], jobs: String)] = [
      ("", [.pass(39)], ""),
      ("", [first, hour], "14:14* 15:14*"),
      (#", "timeZone": "Asia/Kolkata""#, [first, .pass(1800)], "20:14*"),
      (forbid, [first, hour], "14:14*"),
      (forbid, [first, hour, hour, .exit(0)], "14:14 16:14*"),
      (forbid + deadline, [first, hour, .pass(11), .exit(0)], "14:14"),
      (#", "concurrencyPolicy": "Replace""#, [first, hour], "15:14*"),
      (deadline, [.pass(50)], "14:14*"),
      (deadline, [.pass(51), .pass(3589)], "15:14*"),
      (#", "suspend": true"#, [first, hour, .edit(#""suspend": false"#)], "15:14*"),
      (limits, [first, .exit(0), hour, .exit(0), hour, .exit(0)], "15:14 16:14"),
      (limits, [first, .exit(0), hour, .exit(1), hour, .exit(1)], "14:14 16:14"),
      (#", "successfulJobsHistoryLimit": 0"#, [first, .exit(0), .pass(1)], ""),
      ("", [.edit(#""schedule": "@every 90m""#), .pass(4 * 3600)], "17:13*"),
      ("", [.edit(#""schedule": "@every 10s""#), .pass(10), .pass(10)], "14:13*"),
      ("", [.edit(#""schedule": "0 0 30 2 *""#), .pass(400 * 86_400)], ""),
    ]
    for row in rows {
      var scene = BatchWorld(.cronJob, Self.hourly + row.spec, restarting: restarting)
      scene.play(row.moves)
      #expect(jobs(scene) == row.jobs, "\(row)")
    }
  }

  @Test func `a schedule that never fires is reported once`() {
    var scene = BatchWorld(.cronJob, #""schedule": "0 0 30 2 *""#)
    scene.play([.pass(60), .pass(60)])
    #expect(scene.reasons == ["InvalidSchedule"])
  }

  /// Older Kubernetes versions gave up permanently after 100 missed starts.
  @Test(arguments: [5, 36_500] as [Int64])
  func `a CronJob runs once after days or a century of downtime, and then continues`(days: Int64) {
    var scene = BatchWorld(.cronJob, #""schedule": "* * * * *""#)
    scene.play([.pass(days * 86_400), .pass(40)])
    #expect(jobs(scene) == "14:13* 14:14*")
    #expect(scene.reasons == ["SuccessfulCreate", "TooManyMissedTimes", "SuccessfulCreate"])
  }

  @Test func `a CronJob recovers from a future schedule time, but tolerates clock skew`() {
    for (ahead, expected, warnings) in [(86_400, "14:14*", 1), (240, "", 0)] {
      var scene = BatchWorld(.cronJob, #""schedule": "* * * * *""#)
      guard let stored = scene.world.store[scene.key], let now = stored.meta.creationTime else {
        preconditionFailure("the CronJob exists")
      }
      var jumped = stored.json
      jumped["status"] = ["lastScheduleTime": .string(now.adding(seconds: Int64(ahead)).rfc3339)]
      scene.world.apply(WriteStep([.updateStatus(from: stored, to: jumped)]))
      scene.play([.pass(1), .pass(40)])
      #expect(jobs(scene) == expected)
      #expect(scene.reasons.count { $0 == "FutureScheduleTime" } == warnings)
    }
  }

  /// Does what `kubectl create job --from` does.
  func createManualJob(_ name: String, in scene: inout BatchWorld) throws {
    let owner = OwnerReference.controller(try #require(scene.world.store[scene.key]), scene.key)
    let meta: JSONValue = [
      "name": .string(name), "namespace": "a", "ownerReferences": [owner.view.value],
    ]
    scene.world.create(BatchWorld.manifest(.job, "").setting(["metadata"], meta))
  }

  @Test func `with Forbid, a CronJob waits for its own Job but not for a manually created one`()
    throws
  {
    var scene = BatchWorld(.cronJob, Self.hourly + #", "concurrencyPolicy": "Forbid""#)
    try createManualJob("manual", in: &scene)
    scene.play([.pass(1), .pass(39), .pass(3600), .pass(60), .exit(0)])
    #expect(jobs(scene) == "14:14 15:14* manual")
    #expect(scene.status?["lastSuccessfulTime"] == "2026-09-21T15:15:00Z")
    #expect(
      scene.reasons == [
        "UnexpectedJob", "SuccessfulCreate", "JobAlreadyActive", "SawCompletedJob",
        "SuccessfulCreate",
      ])
  }

  @Test func `a CronJob warns about at most ten manually created Jobs`() throws {
    var scene = BatchWorld(.cronJob, Self.hourly)
    for number in 0..<12 { try createManualJob("manual-\(number)", in: &scene) }
    var context = PlanContext(now: scene.world.now, random: PRNG(seed: 1))
    let plan = CronJobReconciler().reconcile(
      .object(scene.key), in: scene.world.store, context: &context)
    #expect(plan.steps.count == 10)
  }

  @Test func `a replaced Job is not reported as missing`() {
    var scene = BatchWorld(.cronJob, Self.hourly + #", "concurrencyPolicy": "Replace""#)
    scene.play([.pass(40), .pass(3600)])
    #expect(scene.reasons == ["SuccessfulCreate", "SuccessfulDelete", "SuccessfulCreate"])
  }
}
