internal import Base
internal import Linux

/// Identifies a timer of an event loop.
public struct LoopTimer: Hashable, Sendable {
  let number: UInt64
  /// The index of the `TimerQueue` slot that holds the timer's closure while it is scheduled.
  let slot: Int
}

/// Timers ordered by deadline. Timers with equal deadlines fire in the order in which they were
/// scheduled.
struct TimerQueue {
  private struct Entry: Comparable {
    let deadline: Instant
    let timer: LoopTimer

    static func < (left: Entry, right: Entry) -> Bool {
      left.deadline == right.deadline
        ? left.timer.number < right.timer.number : left.deadline < right.deadline
    }
  }

  private struct Slot {
    /// The sequence number of the timer in this slot, or 0 if the slot is free.
    var number: UInt64
    var deadline: Instant
    var body: ClosureBox?
  }

  private var heap = Heap<Entry>()
  private var slots: [Slot] = []
  private var freeSlots: [Int] = []
  private var nextNumber: UInt64 = 1

  var count: Int { slots.count - freeSlots.count }
  /// The number of heap entries, including those of cancelled timers.
  var entryCount: Int { heap.count }

  mutating func add(_ deadline: Instant, _ body: @escaping () -> Void) -> LoopTimer {
    let slot = Slot(number: nextNumber, deadline: deadline, body: ClosureBox(run: body))
    nextNumber += 1
    let timer = LoopTimer(number: slot.number, slot: freeSlots.popLast() ?? slots.count)
    if timer.slot == slots.count { slots.append(slot) } else { slots[timer.slot] = slot }
    heap.insert(Entry(deadline: deadline, timer: timer))
    return timer
  }

  mutating func remove(_ timer: LoopTimer) -> Bool {
    guard isScheduled(timer) else { return false }
    _ = releaseSlot(timer)
    // Cancelled entries stay in the heap. Rebuild it when most entries are cancelled.
    if heap.count > 64 && heap.count > 4 * count { rebuildHeap() }
    return true
  }

  private func isScheduled(_ timer: LoopTimer) -> Bool { slots[timer.slot].number == timer.number }

  private mutating func releaseSlot(_ timer: LoopTimer) -> ClosureBox? {
    let body = slots[timer.slot].body
    slots[timer.slot].number = 0
    slots[timer.slot].body = nil
    freeSlots.append(timer.slot)
    return body
  }

  var nextDeadline: Instant? {
    mutating get {
      while let first = heap.first {
        if isScheduled(first.timer) { return first.deadline }
        _ = heap.popFirst()
      }
      return nil
    }
  }

  mutating func popDueCallback(_ now: Instant) -> ClosureBox? {
    guard let deadline = nextDeadline, deadline <= now, let entry = heap.popFirst() else {
      return nil
    }
    return releaseSlot(entry.timer)
  }

  private mutating func rebuildHeap() {
    var fresh = Heap<Entry>()
    for (index, slot) in slots.enumerated() where slot.number != 0 {
      let timer = LoopTimer(number: slot.number, slot: index)
      fresh.insert(Entry(deadline: slot.deadline, timer: timer))
    }
    heap = fresh
  }
}

extension EventLoop {
  /// Runs `body` once, no earlier than `delay` from now. The timer resolution is about a
  /// millisecond.
  @discardableResult
  public func schedule(after delay: Duration, _ body: @escaping () -> Void) -> LoopTimer {
    preconditionOnLoop()
    return timers.add(Machine.now() + delay, body)
  }

  /// Cancels a timer. Returns true if it was still scheduled, in which case its body will not run.
  @discardableResult
  public func cancel(_ timer: LoopTimer) -> Bool {
    preconditionOnLoop()
    return timers.remove(timer)
  }

  public var timerCount: Int { timers.count }

  /// Runs `body` every `interval`, starting after the first interval. Runs missed by a stalled loop
  /// are skipped. See `RepeatingTimer.tolerance`.
  public func scheduleRepeating(
    every interval: Duration, tolerance: Duration = .zero, _ body: @escaping () -> Void
  ) -> RepeatingTimer {
    preconditionOnLoop()
    precondition(interval > .zero, "an interval is positive")
    return RepeatingTimer(loop: self, interval: interval, tolerance: tolerance, body: body)
  }
}

/// A timer that reschedules itself. It stops on `cancel`, not when this object is released.
public final class RepeatingTimer {
  private let loop: EventLoop
  private let interval: Duration
  private let body: () -> Void
  private var deadline: Instant
  /// The timer that wakes the loop. Nil after `cancel`.
  private var timer: LoopTimer?
  /// The timer in `EventLoop.passiveTimers`, if there is a tolerance.
  private var passiveTimer: LoopTimer?

  /// How long a run may wait for another event to wake the loop, which saves a wakeup. A delayed
  /// run does not delay the later ones.
  public var tolerance: Duration {
    didSet { if tolerance != oldValue, timer != nil { reschedule() } }
  }

  init(loop: EventLoop, interval: Duration, tolerance: Duration, body: @escaping () -> Void) {
    self.loop = loop
    self.interval = interval
    self.tolerance = tolerance
    self.body = body
    deadline = Machine.now() + interval
    reschedule()
  }

  public func cancel() {
    loop.preconditionOnLoop()
    if let timer { loop.cancel(timer) }
    if let passiveTimer { _ = loop.passiveTimers.remove(passiveTimer) }
    (timer, passiveTimer) = (nil, nil)
  }

  /// Runs the body now if the tolerance has delayed it, so that it precedes the caller's event.
  public func fireIfDelayed() {
    if passiveTimer != nil, deadline <= loop.now { fire() }
  }

  private func reschedule() {
    cancel()
    timer = loop.timers.add(deadline + tolerance) { self.fire() }
    if tolerance > .zero { passiveTimer = loop.passiveTimers.add(deadline) { self.fire() } }
  }

  private func fire() {
    // Advance from the previous deadline, so that the rate does not drift with the loop's latency.
    deadline = max(deadline + interval, Machine.now())
    reschedule()
    body()
  }
}
