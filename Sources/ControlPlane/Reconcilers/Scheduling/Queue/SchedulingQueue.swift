import Base
import Objects
import ReconcilerKit

/// The pods that wait to be scheduled, in buckets of equivalent pods.
///
///     new pod --> active --a pod fits nowhere--> unschedulable --a change could help--> active
///
/// One scheduling failure thus applies to a whole bucket, and an unschedulable bucket costs nothing
/// while it waits.
struct SchedulingQueue {
  /// The buckets by number. Numbers increase in creation order.
  private(set) var buckets: [Int: PendingPodBucket] = [:]
  private(set) var active: Set<Int> = []
  private var numbers: [PendingPodBucket.Name: Int] = [:]
  private var bucketOfPod: [StoreKey: Int] = [:]
  /// The unschedulable buckets with pods whose status may not show the scheduling failure yet.
  private var bucketsToReport: Set<Int> = []
  private var nextNumber = 0

  struct PendingPodBucket {
    enum Name: Hashable {
      case equivalent(PodSchedulingSignature)
      /// The pods of a group are scheduled together, even if they differ.
      case group(PodGroup.Name)
    }

    let name: Name
    /// Sorted by `PodCreationSortKey`.
    fileprivate(set) var pods: [StoredObject] = []
    fileprivate var diagnosis: UnschedulableDiagnosis?
    fileprivate var unreportedPods: Set<StoreKey> = []
    /// No pod's status may be updated before this time.
    fileprivate var nextReportTime: WallTime?

    fileprivate func sortedIndex(of pod: StoredObject) -> Int {
      let order = PodCreationSortKey(pod)
      var (low, high) = (0, pods.count)
      while low < high {
        let middle = (low + high) / 2
        if PodCreationSortKey(pods[middle]) < order { low = middle + 1 } else { high = middle }
      }
      return low
    }
  }

  var hasUnschedulable: Bool { active.count < buckets.count }

  // MARK: - Pods

  /// Updates a pod. Either argument is nil if that version is not waiting for this scheduler.
  mutating func replace(_ old: StoredObject?, by new: StoredObject?) {
    let former = old.flatMap { remove($0) }
    if let new { add(new) }
    guard let former, let bucket = buckets[former], bucket.pods.isEmpty else { return }
    (buckets[former], numbers[bucket.name]) = (nil, nil)
    active.remove(former)
    bucketsToReport.remove(former)
  }

  /// Removes a pod and returns the number of its bucket.
  private mutating func remove(_ pod: StoredObject) -> Int? {
    guard let number = bucketOfPod.removeValue(forKey: pod.key),
      let index = buckets[number]?.sortedIndex(of: pod)
    else { return nil }
    buckets[number]?.pods.remove(at: index)
    buckets[number]?.unreportedPods.remove(pod.key)
    if case .group? = buckets[number]?.name { active.insert(number) }
    return number
  }

  private mutating func add(_ pod: StoredObject) {
    let group = PodGroup(pod.meta)
    let name =
      group.map { PendingPodBucket.Name.group($0.name) } ?? .equivalent(PodSchedulingSignature(pod))
    let number = numbers[name] ?? addBucket(name)
    let index = buckets[number]?.sortedIndex(of: pod) ?? 0
    bucketOfPod[pod.key] = number
    buckets[number]?.pods.insert(pod, at: index)
    if group != nil { active.insert(number) }
    guard buckets[number]?.diagnosis != nil else { return }
    buckets[number]?.unreportedPods.insert(pod.key)
    buckets[number]?.nextReportTime = nil
    bucketsToReport.insert(number)
  }

  private mutating func addBucket(_ name: PendingPodBucket.Name) -> Int {
    nextNumber += 1
    (numbers[name], buckets[nextNumber]) = (nextNumber, PendingPodBucket(name: name))
    active.insert(nextNumber)
    return nextNumber
  }

  // MARK: - Unschedulable pods

  mutating func markUnschedulable(_ number: Int, because verdict: UnschedulableDiagnosis) {
    active.remove(number)
    bucketsToReport.insert(number)
    guard var bucket = buckets[number], bucket.diagnosis != verdict else { return }
    (bucket.diagnosis, bucket.nextReportTime) = (verdict, nil)
    bucket.unreportedPods = Set(bucket.pods.map(\.key))
    buckets[number] = bucket
  }

  mutating func reactivateBuckets(by changes: RequeueTriggers, in snapshot: SchedulerSnapshot) {
    guard hasUnschedulable, !changes.isEmpty else { return }
    active.formUnion(changes.grownGroups.compactMap { numbers[.group($0)] })
    for (number, bucket) in buckets where !active.contains(number) {
      let signatures: Set<PodSchedulingSignature> =
        switch bucket.name {
        case .equivalent(let signature): [signature]
        case .group: Set(bucket.pods.map(PodSchedulingSignature.init))
        }
      let isHeldByBudget = bucket.diagnosis?.preemption == .budget
      if signatures.contains(where: { changes.mayAffectScheduling($0, in: snapshot) })
        || (isHeldByBudget && changes.budgetsChanged)
      {
        active.insert(number)
      }
    }
  }

  /// Adds the steps that report why pods are unschedulable, up to `stepsMax` in total. The pods in
  /// `reserved` are skipped: they were assigned a node before their bucket became unschedulable.
  mutating func addUnschedulableReportSteps(
    in plan: inout ReconcilePlan, stepsMax: Int, reserved: Set<StoreKey>, now: WallTime
  ) {
    for number in bucketsToReport.subtracting(active).sorted() {
      guard var bucket = buckets[number], let verdict = bucket.diagnosis else { continue }
      var wait = bucket.nextReportTime.map {
        Duration.milliseconds($0.milliseconds - now.milliseconds)
      }
      if !(wait.map { $0 > .zero && $0 <= UnschedulableStatusUpdate.interval } ?? false) {
        let stepCount = plan.steps.count
        wait = nil
        for pod in bucket.pods
        where bucket.unreportedPods.contains(pod.key) && !reserved.contains(pod.key) {
          guard plan.steps.count < stepsMax else {
            wait = .zero
            break
          }
          let report = UnschedulableStatusUpdate(pod: pod, diagnosis: verdict, now: now)
          if let step = report.step {
            plan.steps.append(step)
          } else if let due = report.delay {
            wait = min(wait ?? due, due)
          } else {
            bucket.unreportedPods.remove(pod.key)
          }
        }
        let delay = plan.steps.count == stepCount ? wait : nil
        bucket.nextReportTime = delay.map {
          WallTime(milliseconds: now.milliseconds + $0.milliseconds)
        }
        buckets[number] = bucket
      }
      if let wait { plan.requeue(within: wait) }
      if bucket.unreportedPods.isEmpty { bucketsToReport.remove(number) }
    }
  }
}
