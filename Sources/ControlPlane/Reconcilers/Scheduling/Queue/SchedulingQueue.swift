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
  private(set) var lines: [Int: Line] = [:]
  private(set) var active: Set<Int> = []
  private var numbers: [Line.Name: Int] = [:]
  private var lineOfPod: [StoreKey: Int] = [:]
  /// The parked lines with pods that may not know their verdict yet.
  private var telling: Set<Int> = []
  private var nextNumber = 0

  struct Line {
    enum Name: Hashable {
      case alike(PodSignature)
      /// The pods of a group are placed as one, however they differ.
      case group(PodGroup.Name)
    }

    let name: Name
    /// In the order of `Seniority`.
    fileprivate(set) var pods: [StoredObject] = []
    /// The reason for which it was parked last.
    fileprivate var verdict: SchedulingVerdict?
    fileprivate var untold: Set<StoreKey> = []
    /// Before this time none of them may be told.
    fileprivate var quietUntil: WallTime?

    fileprivate func place(of pod: StoredObject) -> Int {
      let seniority = Seniority(pod)
      var (low, high) = (0, pods.count)
      while low < high {
        let middle = (low + high) / 2
        if Seniority(pods[middle]) < seniority { low = middle + 1 } else { high = middle }
      }
      return low
    }
  }

  var hasParked: Bool { active.count < lines.count }

  // MARK: - Pods

  /// Either is nil where the pod did not, or does not, wait for this scheduler.
  mutating func replace(_ old: StoredObject?, by new: StoredObject?) {
    let former = old.flatMap { remove($0) }
    if let new { add(new) }
    guard let former, let line = lines[former], line.pods.isEmpty else { return }
    (lines[former], numbers[line.name]) = (nil, nil)
    active.remove(former)
    telling.remove(former)
  }

  /// Returns the number of the line that the pod was in.
  private mutating func remove(_ pod: StoredObject) -> Int? {
    guard let number = lineOfPod.removeValue(forKey: pod.key),
      let place = lines[number]?.place(of: pod)
    else { return nil }
    lines[number]?.pods.remove(at: place)
    lines[number]?.untold.remove(pod.key)
    if case .group? = lines[number]?.name { active.insert(number) }
    return number
  }

  private mutating func add(_ pod: StoredObject) {
    let group = PodGroup(pod.meta)
    let name = group.map { Line.Name.group($0.name) } ?? .alike(PodSignature(pod))
    let number = numbers[name] ?? open(name)
    let place = lines[number]?.place(of: pod) ?? 0
    lineOfPod[pod.key] = number
    lines[number]?.pods.insert(pod, at: place)
    if group != nil { active.insert(number) }
    guard lines[number]?.verdict != nil else { return }
    lines[number]?.untold.insert(pod.key)
    lines[number]?.quietUntil = nil
    telling.insert(number)
  }

  private mutating func open(_ name: Line.Name) -> Int {
    nextNumber += 1
    (numbers[name], lines[nextNumber]) = (nextNumber, Line(name: name))
    active.insert(nextNumber)
    return nextNumber
  }

  // MARK: - Parking

  mutating func park(_ number: Int, because verdict: SchedulingVerdict) {
    active.remove(number)
    telling.insert(number)
    guard var line = lines[number], line.verdict != verdict else { return }
    (line.verdict, line.untold, line.quietUntil) = (verdict, Set(line.pods.map(\.key)), nil)
    lines[number] = line
  }

  mutating func wake(by changes: ClusterChanges, in snapshot: ClusterSnapshot) {
    guard hasParked, !changes.isEmpty else { return }
    active.formUnion(changes.grownGroups.compactMap { numbers[.group($0)] })
    for (number, line) in lines where !active.contains(number) {
      let applicants: Set<PodSignature> =
        switch line.name {
        case .alike(let applicant): [applicant]
        case .group: Set(line.pods.map(PodSignature.init))
        }
      let isHeldByBudget = line.verdict?.preemption == .budget
      if applicants.contains(where: { changes.mayHelp($0, in: snapshot) })
        || (isHeldByBudget && changes.concernsBudgets)
      {
        active.insert(number)
      }
    }
  }

  /// Adds the steps that tell parked pods why, up to `stepsMax` in all. Pods for which the plan
  /// holds room have found a node before their line was parked.
  mutating func tell(in plan: inout Plan, stepsMax: Int, held: Set<StoreKey>, now: WallTime) {
    for number in telling.subtracting(active).sorted() {
      guard var line = lines[number], let verdict = line.verdict else { continue }
      var wait = line.quietUntil.map { Duration.milliseconds($0.milliseconds - now.milliseconds) }
      if !(wait.map { $0 > .zero && $0 <= UnschedulableNote.interval } ?? false) {
        let stepCount = plan.steps.count
        wait = nil
        for pod in line.pods where line.untold.contains(pod.key) && !held.contains(pod.key) {
          guard plan.steps.count < stepsMax else {
            wait = .zero
            break
          }
          let note = UnschedulableNote(pod: pod, verdict: verdict, now: now)
          if let step = note.step {
            plan.steps.append(step)
          } else if let due = note.due {
            wait = min(wait ?? due, due)
          } else {
            line.untold.remove(pod.key)
          }
        }
        let quiet = plan.steps.count == stepCount ? wait : nil
        line.quietUntil = quiet.map { WallTime(milliseconds: now.milliseconds + $0.milliseconds) }
        lines[number] = line
      }
      if let wait { plan.lookAgain = min(plan.lookAgain ?? wait, wait) }
      if line.untold.isEmpty { telling.remove(number) }
    }
  }
}
