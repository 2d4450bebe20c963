import Base
import Objects
import ReconcilerKit

/// The pods that wait for a node, in lines of pods that are alike.
///
///     a pod comes --> active --one fits nowhere--> parked --a change could help--> active
///
/// One refusal thus answers a whole line, and a parked line costs nothing while it waits.
struct SchedulingQueue {
  /// By their numbers, which rise in the order in which they were opened.
  private(set) var buckets: [Int: Bucket] = [:]
  private(set) var active: Set<Int> = []
  private var numbers: [Bucket.Name: Int] = [:]
  private var bucketOfPod: [StoreKey: Int] = [:]
  /// The parked lines with pods that may not know their verdict yet.
  private var bucketsToReport: Set<Int> = []
  private var nextNumber = 0

  struct Bucket {
    enum Name: Hashable {
      case equivalent(PodSignature)
      /// The pods of a group are placed as one, however they differ.
      case group(PodGroup.Name)
    }

    let name: Name
    /// In the order of `CreationOrder`.
    fileprivate(set) var pods: [StoredObject] = []
    /// The reason for which it was parked last.
    fileprivate var verdict: SchedulingVerdict?
    fileprivate var unreportedPods: Set<StoreKey> = []
    /// Before this time none of them may be told.
    fileprivate var nextReportTime: WallTime?

    fileprivate func index(of pod: StoredObject) -> Int {
      let order = CreationOrder(pod)
      var (low, high) = (0, pods.count)
      while low < high {
        let middle = (low + high) / 2
        if CreationOrder(pods[middle]) < order { low = middle + 1 } else { high = middle }
      }
      return low
    }
  }

  var hasUnschedulable: Bool { active.count < buckets.count }

  // MARK: - Pods

  /// Either is nil where the pod did not, or does not, wait for this scheduler.
  mutating func replace(_ old: StoredObject?, by new: StoredObject?) {
    let former = old.flatMap { remove($0) }
    if let new { add(new) }
    guard let former, let bucket = buckets[former], bucket.pods.isEmpty else { return }
    (buckets[former], numbers[bucket.name]) = (nil, nil)
    active.remove(former)
    bucketsToReport.remove(former)
  }

  /// Returns the number of the line that the pod was in.
  private mutating func remove(_ pod: StoredObject) -> Int? {
    guard let number = bucketOfPod.removeValue(forKey: pod.key),
      let index = buckets[number]?.index(of: pod)
    else { return nil }
    buckets[number]?.pods.remove(at: index)
    buckets[number]?.unreportedPods.remove(pod.key)
    if case .group? = buckets[number]?.name { active.insert(number) }
    return number
  }

  private mutating func add(_ pod: StoredObject) {
    let group = PodGroup(pod.meta)
    let name = group.map { Bucket.Name.group($0.name) } ?? .equivalent(PodSignature(pod))
    let number = numbers[name] ?? addBucket(name)
    let index = buckets[number]?.index(of: pod) ?? 0
    bucketOfPod[pod.key] = number
    buckets[number]?.pods.insert(pod, at: index)
    if group != nil { active.insert(number) }
    guard buckets[number]?.verdict != nil else { return }
    buckets[number]?.unreportedPods.insert(pod.key)
    buckets[number]?.nextReportTime = nil
    bucketsToReport.insert(number)
  }

  private mutating func addBucket(_ name: Bucket.Name) -> Int {
    nextNumber += 1
    (numbers[name], buckets[nextNumber]) = (nextNumber, Bucket(name: name))
    active.insert(nextNumber)
    return nextNumber
  }

  // MARK: - Parking

  mutating func markUnschedulable(_ number: Int, because verdict: SchedulingVerdict) {
    active.remove(number)
    bucketsToReport.insert(number)
    guard var bucket = buckets[number], bucket.verdict != verdict else { return }
    (bucket.verdict, bucket.unreportedPods, bucket.nextReportTime) = (
      verdict, Set(bucket.pods.map(\.key)), nil
    )
    buckets[number] = bucket
  }

  mutating func reactivate(by changes: ClusterChanges, in snapshot: SchedulerSnapshot) {
    guard hasUnschedulable, !changes.isEmpty else { return }
    active.formUnion(changes.grownGroups.compactMap { numbers[.group($0)] })
    for (number, bucket) in buckets where !active.contains(number) {
      let signatures: Set<PodSignature> =
        switch bucket.name {
        case .equivalent(let signature): [signature]
        case .group: Set(bucket.pods.map(PodSignature.init))
        }
      let isHeldByBudget = bucket.verdict?.preemption == .budget
      if signatures.contains(where: { changes.mayHelp($0, in: snapshot) })
        || (isHeldByBudget && changes.budgetsChanged)
      {
        active.insert(number)
      }
    }
  }

  /// Adds the steps that tell parked pods why, up to `stepsMax` in all. Pods for which the plan
  /// holds room have found a node before their line was parked.
  mutating func addReportSteps(
    in plan: inout Plan, stepsMax: Int, reserved: Set<StoreKey>, now: WallTime
  ) {
    for number in bucketsToReport.subtracting(active).sorted() {
      guard var bucket = buckets[number], let verdict = bucket.verdict else { continue }
      var wait = bucket.nextReportTime.map {
        Duration.milliseconds($0.milliseconds - now.milliseconds)
      }
      if !(wait.map { $0 > .zero && $0 <= UnschedulableReport.interval } ?? false) {
        let stepCount = plan.steps.count
        wait = nil
        for pod in bucket.pods
        where bucket.unreportedPods.contains(pod.key) && !reserved.contains(pod.key) {
          guard plan.steps.count < stepsMax else {
            wait = .zero
            break
          }
          let report = UnschedulableReport(pod: pod, verdict: verdict, now: now)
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
      if let wait { plan.requeueAfter = min(plan.requeueAfter ?? wait, wait) }
      if bucket.unreportedPods.isEmpty { bucketsToReport.remove(number) }
    }
  }
}
