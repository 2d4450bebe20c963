import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// The expectations follow Kubernetes' documentation (concepts/workloads/controllers/job).
@Suite struct `A Job` {
  typealias Row = (spec: String, moves: [BatchWorld.Move], status: String)

  static let indexed = #""completionMode": "Indexed", "completions": 3, "parallelism": 3"#
  static let perIndex = indexed + #", "backoffLimitPerIndex": 1"#
  static let ignoring = policy("Ignore", #""onPodConditions": [{"type": "DisruptionTarget"}]"#)
  static let on42 = #""onExitCodes": {"operator": "In", "values": [42], "containerName": "c"}"#
  static let unless42 = #""onExitCodes": {"operator": "NotIn", "values": [42]}"#
  static let complete = "Complete:CompletionsReached"

  static func policy(_ action: String, _ match: String) -> String {
    #""podFailurePolicy": {"rules": [{"action": "\#(action)", \#(match)}]}"#
  }

  static func success(_ rule: String) -> String {
    indexed + #", "successPolicy": {"rules": [{\#(rule)}]}"#
  }

  /// Returns the non-zero counts, the indexes, and the last condition.
  func summary(_ scene: BatchWorld) -> String {
    guard let status = scene.status else { return "gone" }
    let names = [
      "active", "terminating", "succeeded", "failed", "completedIndexes", "failedIndexes",
    ]
    var parts = names.compactMap { name in
      status[name].flatMap { $0 == 0 || $0 == "" ? nil : "\(name)=\($0.string ?? $0.text())" }
    }
    if let last = status["conditions"]?.array?.last {
      parts.append("\(last["type"]?.string ?? ""):\(last["reason"]?.string ?? "")")
    }
    return parts.joined(separator: " ")
  }

  @Test func `a Job fails if its failure count is already at the 32-bit maximum`() throws {
    var scene = BatchWorld(.job, #""backoffLimit": 2147483647"#)
    let job = try #require(scene.world.store[scene.key])
    var json = job.json
    json.editMember("status") { $0["failed"] = 2_147_483_647 }
    scene.world.apply(WriteStep([.updateStatus(from: job, to: json)]))
    scene.play([.exit(1)])
    #expect(summary(scene) == "failed=2147483647 Failed:BackoffLimitExceeded")
  }

  /// Runs each row with stale views, and again with a restart after every write.
  func check(_ rows: [Row], restartPolicy: JSONValue = "Never", restarts: [Bool] = [false, true]) {
    for row in rows {
      for restarting in restarts {
        var scene = BatchWorld(.job, row.spec, restartPolicy: restartPolicy, restarting: restarting)
        scene.play(row.moves)
        #expect(summary(scene) == row.status, "\(row), restarting: \(restarting)")
        #expect(scene.active.count == scene.status?["active"]?.int64 ?? 0, "\(row)")
      }
    }
  }

  @Test func `a Job runs as many pods as are still needed`() {
    let three = #""completions": 3, "parallelism": 2"#
    check([
      (three, [.exit(0)], "active=2 succeeded=1"),
      (three, [.exit(0), .exit(0)], "active=1 succeeded=2"),
      (three, [.exit(0), .exit(0), .exit(0)], "succeeded=3 \(Self.complete)"),
      (three, [.edit(#""parallelism": 1"#), .stop], "active=1"),
      (#""parallelism": 2"#, [.exit(0)], "active=1 succeeded=1"),
      (#""parallelism": 2"#, [.exit(0), .exit(1)], "succeeded=1 failed=1 \(Self.complete)"),
      (#""completions": 0, "suspend": true"#, [], Self.complete),
      (#""managedBy": "example.org/queue""#, [], ""),
      (#""managedBy": "kubernetes.io/job-controller""#, [], "active=1"),
    ])
  }

  @Test func `a Job counts each failure once, up to its backoff limit`() {
    let patient = #""podReplacementPolicy": "Failed""#
    let strict = #""backoffLimit": 0, "parallelism": 2"#
    check([
      (
        #""backoffLimit": 1"#, [.exit(1), .pass(10), .exit(1)],
        "failed=2 Failed:BackoffLimitExceeded"
      ),
      (strict, [.exit(1)], "terminating=1 failed=2 FailureTarget:BackoffLimitExceeded"),
      (strict, [.exit(1), .stop], "failed=2 Failed:BackoffLimitExceeded"),
      ("", [.evict, .pass(10)], "active=1 terminating=1 failed=1"),
      ("", [.evict, .stop, .pass(10)], "active=1 failed=1"),
      (patient, [.evict, .pass(10)], "terminating=1"),
      (patient, [.evict, .stop, .pass(10)], "active=1 failed=1"),
      (Self.ignoring, [.evict, .stop, .pass(10)], "active=1"),
      (Self.ignoring, [.exit(1), .pass(10)], "active=1 failed=1"),
      (
        Self.policy("FailJob", Self.on42), [.exit(1), .pass(10), .exit(42)],
        "failed=2 Failed:PodFailurePolicy"
      ),
      (
        Self.policy("FailJob", Self.unless42), [.exit(42), .pass(10), .exit(1)],
        "failed=2 Failed:PodFailurePolicy"
      ),
    ])
    check(
      [
        (#""backoffLimit": 0"#, [], "active=1"),
        (#""backoffLimit": 2"#, [.restarts(1)], "active=1"),
        (#""backoffLimit": 2"#, [.restarts(2), .stop], "failed=1 Failed:BackoffLimitExceeded"),
      ], restartPolicy: "OnFailure")
  }

  /// A restart resets these delays, as in Kubernetes.
  @Test func `the retry delay doubles with each failure since the last success`() {
    let twice: [BatchWorld.Move] = [.exit(1), .pass(10), .exit(1), .pass(19)]
    check(
      [
        ("", [.exit(1), .pass(9)], "failed=1"),
        ("", twice, "failed=2"),
        (
          #""completions": 2"#, twice + [.pass(1), .exit(0), .exit(1), .pass(10)],
          "active=1 succeeded=1 failed=3"
        ),
      ], restarts: [false])
  }

  @Test func `a Job respects its deadline, suspension and TTL`() {
    let minute = #""activeDeadlineSeconds": 60"#
    let pause: [BatchWorld.Move] = [.pass(59), .edit(#""suspend": true"#), .stop, .pass(100)]
    let hour = #""ttlSecondsAfterFinished": 3600"#
    check([
      (minute, [.pass(59)], "active=1"),
      (minute, [.pass(60), .stop], "failed=1 Failed:DeadlineExceeded"),
      (minute, pause, "Suspended:JobSuspended"),
      (minute, pause + [.edit(#""suspend": false"#), .pass(59)], "active=1 Suspended:JobResumed"),
      (hour, [.pass(4000), .exit(0), .pass(3599)], "succeeded=1 \(Self.complete)"),
      (hour, [.exit(0), .pass(3599), .pass(1)], "gone"),
      (hour + #", "backoffLimit": 0"#, [.exit(1), .pass(3600)], "gone"),
    ])
  }

  @Test func `an indexed Job completes or fails each index separately`() {
    let lost: [BatchWorld.Move] = [.exit(1), .pass(10), .exit(1)]
    let first = "succeeded=1 completedIndexes=0"
    let two = "succeeded=2 completedIndexes=0,1"
    check([
      (
        Self.indexed, [.exit(0), .exit(0), .exit(0)],
        "succeeded=3 completedIndexes=0-2 \(Self.complete)"
      ),
      (
        Self.indexed, [.exit(0), .edit(#""completions": 5, "parallelism": 5"#)], "active=4 \(first)"
      ),
      (
        Self.indexed, [.exit(0), .exit(0), .edit(#""completions": 1, "parallelism": 1"#), .stop],
        "\(first) \(Self.complete)"
      ),
      (Self.indexed, [.mark("annotations", [JobPod.indexKey: "1"])], "active=3 terminating=1"),
      (Self.perIndex, [.exit(1), .pass(9)], "active=2"),
      (Self.perIndex, lost + [.pass(600)], "active=2 failed=2 failedIndexes=0"),
      (
        Self.perIndex, lost + [.exit(0), .exit(0)],
        "succeeded=2 failed=2 completedIndexes=1,2 failedIndexes=0 Failed:FailedIndexes"
      ),
      (
        Self.perIndex + #", "maxFailedIndexes": 0"#, lost + [.stop],
        "failed=4 failedIndexes=0 Failed:MaxFailedIndexesExceeded"
      ),
      (
        "\(Self.perIndex), \(Self.policy("FailIndex", Self.on42))", [.exit(42)],
        "active=2 failed=1 failedIndexes=0"
      ),
      (
        "\(Self.perIndex), \(Self.ignoring)", [.evict, .stop, .pass(10), .exit(1), .pass(20)],
        "active=3 failed=1"
      ),
      (
        Self.success(#""succeededIndexes": "0""#), [.exit(0)],
        "terminating=2 \(first) SuccessCriteriaMet:SuccessPolicy"
      ),
      (
        Self.success(#""succeededCount": 2"#), [.exit(0), .exit(0), .stop],
        "\(two) Complete:SuccessPolicy"
      ),
      (
        Self.success(#""succeededIndexes": "1-2", "succeededCount": 1"#),
        [.exit(0), .exit(0), .stop], "\(two) Complete:SuccessPolicy"
      ),
    ])
  }

  @Test func `a Job adopts a matching pod, and releases one that no longer matches`() {
    var scene = BatchWorld(.job, "")
    scene.play([.mark("ownerReferences", nil)])
    #expect(
      scene.pods.map { $0.meta.controller != nil && JobTrackingFinalizer.hasTrackingFinalizer($0) }
        == [true])
    scene.play([.mark("labels", nil)])
    #expect(scene.pods.filter { $0.meta.controller == nil }.map(\.meta.finalizers) == [[]])
    #expect(summary(scene) == "active=1")
  }

  @Test func `a finished pod without a controller does not queue a Job`() {
    let scene = BatchWorld(.job, "")
    let free = JSONValue.object(scene.pods[0].json).setting(["metadata", "ownerReferences"], [])
    for phase: JSONValue in ["Running", "Succeeded"] {
      let pod = StoredObject.of(free.setting(["status", "phase"], phase))
      let keys = JobReconciler().affectedKeys(old: nil, new: pod, in: scene.world.store)
      #expect(keys.contains(.object(scene.key)) == (phase == "Running"))
    }
  }

  @Test func `a Job creates no pod that its selector would not match`() {
    let labels = #"{"\#(JobPod.indexKey)": "0"}"#
    let selection = """
      "manualSelector": true, "selector": {"matchLabels": \(labels)},
      "template": {"metadata": {"labels": \(labels)}}
      """
    let scene = BatchWorld(.job, "\(Self.indexed), \(selection)")
    #expect(scene.pods.count == 1 && summary(scene) == "active=1")
    #expect(scene.reasons.sorted() == ["FailedCreate", "SuccessfulCreate"])
  }

  @Test(arguments: [false, true])
  func `a deleted Job leaves no finalizer on its pods, with any propagation policy`(
    restarting: Bool
  ) {
    for way in [DeleteOptions.Propagation.background, .foreground, .orphan, nil] {
      var scene = BatchWorld(.job, Self.perIndex, restarting: restarting)
      scene.play([.exit(1)])
      let deletedKey = way == nil ? ObjectKey(.namespace, name: "a") : scene.key
      scene.world.delete(deletedKey, DeleteOptions(propagation: way))
      scene.play([.pass(1), .stop])
      #expect(scene.world.store[deletedKey] == nil)
      #expect(scene.pods.map(\.meta.finalizers) == (way == .orphan ? [[], [], []] : []))
    }
  }

  @Test func `a Job updates its pod counts during foreground deletion`() {
    var scene = BatchWorld(.job, #""parallelism": 2"#)
    #expect(scene.status?["active"] == 2)
    scene.world.delete(scene.key, DeleteOptions(propagation: .foreground))
    scene.play([.pass(1)])
    #expect(scene.status?["active"] == nil && scene.status?["terminating"] == 2)
  }

  @Test func `a Job's pods keep their finalizers if the cache does not have the Job yet`() {
    let scene = BatchWorld(.job, "")
    var context = PlanContext(now: scene.world.now, random: PRNG(seed: 1))
    let plan = JobReconciler().reconcile(
      .key(scene.pods[0].key), in: ClusterView(scene.pods), context: &context)
    #expect(plan.steps.map(\.preconditions) == [[.absent(.object(scene.key))]])
  }

  @Test func `a Job reports why its pods are rejected, and still fails at its deadline`() {
    var scene = BatchWorld(.job, #""suspend": true"#)
    scene.world.delete(scene.key)
    scene.world.create(
      BatchWorld.manifest(.job, #""activeDeadlineSeconds": 5"#)
        .setting(["spec", "template", "spec", "priorityClassName"], "absent"))
    scene.world.run(steps: 100)
    scene.play([.pass(5)])
    #expect(scene.world.rejections.count > 10)
    #expect(scene.reasons == ["Suspended", "FailedCreate", "DeadlineExceeded"])
  }

  @Test func `a Job counts finished pods in batches if one status cannot list them all`() {
    let count = Int64(PodControl.burst + 1)
    let scene = BatchWorld(.job, #""completions": \#(count)"#)
    var pod = JSONValue.object(scene.pods[0].json).setting(["status", "phase"], "Succeeded")
    var view = scene.world.store
    _ = view.remove(scene.pods[0].key)
    for number in 0..<count {
      for field in ["name", "uid"] {
        pod = pod.setting(["metadata", field], .string("p\(number)"))
      }
      _ = view.put(.of(pod))
    }
    var context = PlanContext(now: scene.world.now, random: PRNG(seed: 1))
    let sizes = (0..<6).map { _ in
      let steps = JobReconciler().reconcile(.object(scene.key), in: view, context: &context).steps
      for intent in steps.flatMap(\.intents) {
        switch intent {
        case .update(_, let json), .updateStatus(_, let json): _ = view.put(.of(.object(json)))
        default: Issue.record("\(intent)")
        }
      }
      return steps.count
    }
    #expect(sizes == [1, PodControl.burst, 1, 1, 1, 0])
    #expect(view[scene.key]?.json["status"]?["succeeded"] == .number(count))
    #expect(view[scene.key].map { view.pods(trackedBy: $0.meta.uid).count } == 0)
  }
}
