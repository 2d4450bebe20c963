public import Base
public import Linux
internal import Synchronization

/// An object that the event loop notifies when its file descriptor is ready.
public protocol EventSource: AnyObject {
  func handleReadiness(_ readiness: Epoll.Readiness)
}

/// A closure wrapped in a struct. The compiler would add a second closure around a closure that is
/// stored directly in an array or an optional.
struct ClosureBox {
  let run: () -> Void
}

/// A single-threaded event loop for descriptors, timers and work from other threads. Each iteration
/// runs these phases:
///
///     wait -> ready descriptors -> due timers -> submitted work -> end hooks -> end work
///
/// Readiness is level-triggered: unread data is reported again. All members except `submit`,
/// `stop`, `enqueue` and `isOnLoop` must be used on the loop's thread, which is the creating thread
/// until another calls `run`.
@safe public final class EventLoop: @unchecked Sendable {
  // Safety: `owner` and `mailbox` are thread-safe. The rest is accessed only on the loop's thread,
  // which every method checks.
  private let owner: Atomic<UInt64>
  private let mailbox = Mutex(CrossThreadQueue())
  private let waker: EventDescriptor

  private var epoll: Epoll
  private var registrations: [Registration?] = []
  private var nextGeneration: UInt32 = 1
  private var ready: [(data: UInt64, readiness: Epoll.Readiness)] = []

  var timers = TimerQueue()
  /// Timers that do not wake the loop. They run in the first iteration after their deadline.
  var passiveTimers = TimerQueue()
  private var localWork: [WorkItem] = []
  private var runningWork: [WorkItem] = []
  private var iterationEndHooks: [ClosureBox] = []
  private var iterationEndWork: [ClosureBox] = []
  private var isStopping = false

  /// The monotonic time at the start of this iteration. Cheap to read, but up to one iteration old.
  public private(set) var now: Instant
  public private(set) var iterationCount: UInt64 = 0

  public var buffers = BufferPool()
  /// The maximum size of one read from a socket.
  static let readBytes = 64 << 10

  enum WorkItem {
    case closure(() -> Void)
    case job(UnownedJob)
  }

  private struct CrossThreadQueue: Sendable {
    // Safety: a closure enters as `sending` or `@Sendable` and leaves on the loop's thread, once.
    nonisolated(unsafe) var work: [WorkItem] = []
    var isWoken = false
  }

  private struct Registration {
    let source: any EventSource
    let generation: UInt32
  }

  private enum IterationLimits {
    /// How many times one iteration drains the queue of submitted work before it polls again.
    static let roundsPerIteration = 16
  }

  public init() throws(Errno) {
    owner = Atomic(Machine.threadToken)
    waker = try EventDescriptor(blocking: false)
    epoll = try Epoll()
    now = Machine.now()
    // In edge-triggered mode, every write to the eventfd is reported, so no system call is needed
    // to reset its 64-bit counter.
    try epoll.add(waker.rawValue, [.readable, .edgeTriggered], data: UInt64.max)
  }

  // MARK: - Threads

  public var isOnLoop: Bool { owner.load(ordering: .relaxed) == Machine.threadToken }

  /// Traps unless it is called on the loop's thread.
  @inline(__always)
  public func preconditionOnLoop(_ function: StaticString = #function) {
    precondition(isOnLoop, "\(function) belongs on the loop's thread")
  }

  /// Runs `work` on the loop's thread in an upcoming iteration, in order of submission. May be
  /// called from any thread.
  public func submit(_ work: sending @escaping () -> Void) {
    enqueue(.closure(work))
  }

  /// Like `submit`, for non-sendable work. Must be called on the loop's thread.
  public func submitLocally(_ work: @escaping () -> Void) {
    preconditionOnLoop()
    localWork.append(.closure(work))
  }

  func enqueue(_ work: sending WorkItem) {
    if isOnLoop {
      localWork.append(work)
      return
    }
    // Safety: `work` was sent; nobody else holds it.
    nonisolated(unsafe) let sent = work
    let mustWake = mailbox.withLock { box in
      unsafe box.work.append(sent)
      let mustWake = !box.isWoken
      box.isWoken = true
      return mustWake
    }
    if mustWake { waker.signal() }
  }

  // MARK: - Running

  public func run() {
    run { false }
  }

  /// Runs the loop until `stop`, or until `isDone` returns true. It is checked before each
  /// iteration.
  public func run(until isDone: () -> Bool) {
    owner.store(Machine.threadToken, ordering: .relaxed)
    isStopping = false
    while !isStopping && !isDone() { runIteration() }
  }

  /// Runs the loop until `isDone` returns true. Returns false if `limit` elapsed first.
  public func run(atMost limit: Duration, until isDone: () -> Bool) -> Bool {
    let deadline = Machine.now() + limit
    let timer = schedule(after: limit) {}
    defer { cancel(timer) }
    run { isDone() || now >= deadline }
    return isDone()
  }

  /// Ends `run` after the current iteration. May be called from any thread.
  public func stop() {
    submit { [self] in isStopping = true }
  }

  private func runIteration() {
    iterationCount &+= 1
    ready.removeAll(keepingCapacity: true)
    do {
      try epoll.wait(milliseconds: waitMilliseconds(), into: &ready)
    } catch {
      preconditionFailure("epoll_wait: \(error)")
    }
    now = Machine.now()
    for event in ready { dispatchReadiness(event.data, event.readiness) }
    while let timer = timers.popDueCallback(now) { timer.run() }
    while let timer = passiveTimers.popDueCallback(now) { timer.run() }
    runSubmittedWork()
    // Hooks may add end-of-iteration work, such as flushing a connection.
    for hook in iterationEndHooks { hook.run() }
    runIterationEndWork()
  }

  /// Runs the end-of-iteration work, including work that is added meanwhile.
  private func runIterationEndWork() {
    var done = 0
    while done < iterationEndWork.count {
      let item = iterationEndWork[done]
      item.run()
      done += 1
    }
    iterationEndWork.removeAll(keepingCapacity: true)
  }

  private func dispatchReadiness(_ data: UInt64, _ readiness: Epoll.Readiness) {
    if data == UInt64.max { return }
    let number = Int(truncatingIfNeeded: data & 0xFFFF_FFFF)
    // An earlier source in this iteration may have closed this descriptor, and its number may have
    // been reused.
    guard number < registrations.count, let registration = registrations[number],
      registration.generation == UInt32(truncatingIfNeeded: data >> 32)
    else { return }
    registration.source.handleReadiness(readiness)
  }

  private func waitMilliseconds() -> Int32 {
    // End-of-iteration work may be added outside an iteration, during setup before `run`.
    if !localWork.isEmpty || !iterationEndWork.isEmpty || isStopping { return 0 }
    guard let deadline = timers.nextDeadline else { return -1 }
    let remaining = (deadline - Machine.now()).nanoseconds
    // Round up, because waking before the deadline would only cause another wait.
    return remaining <= 0 ? 0 : Int32(clamping: (remaining - 1) / 1_000_000 + 1)
  }

  private func runSubmittedWork() {
    for _ in 0..<IterationLimits.roundsPerIteration {
      drainCrossThreadQueue()
      if localWork.isEmpty { return }
      swap(&localWork, &runningWork)
      for work in runningWork {
        switch work {
        case .closure(let body): body()
        case .job(let job):
          unsafe job.runSynchronously(
            isolatedTo: asUnownedSerialExecutor(), taskExecutor: asUnownedTaskExecutor())
        }
      }
      runningWork.removeAll(keepingCapacity: true)
    }
  }

  private func drainCrossThreadQueue() {
    // Safety: the drained work now belongs to this thread alone.
    nonisolated(unsafe) var drained: [WorkItem] = []
    mailbox.withLock { box in
      unsafe swap(&drained, &box.work)
      box.isWoken = false
    }
    unsafe localWork.append(contentsOf: drained)
  }

  // MARK: - Descriptors

  /// Reports the descriptor's readiness to `source`, which the loop retains until `deregister`.
  public func register(
    _ number: Int32, _ interest: Epoll.Readiness, _ source: any EventSource
  ) throws(Errno) {
    preconditionOnLoop()
    let generation = nextGeneration
    nextGeneration &+= 1
    try epoll.add(number, interest, data: UInt64(generation) << 32 | UInt64(number))
    while registrations.count <= Int(number) { registrations.append(nil) }
    precondition(registrations[Int(number)] == nil, "a descriptor has one source")
    registrations[Int(number)] = Registration(source: source, generation: generation)
  }

  public func updateInterest(_ number: Int32, _ interest: Epoll.Readiness) {
    preconditionOnLoop()
    guard let registration = registrations[Int(number)] else {
      preconditionFailure("descriptor \(number) is not registered")
    }
    do {
      let data = UInt64(registration.generation) << 32 | UInt64(number)
      try epoll.modify(number, interest, data: data)
    } catch {
      preconditionFailure("epoll_ctl on \(number): \(error)")
    }
  }

  /// Stops reporting the descriptor's readiness. Call it before closing the descriptor.
  public func deregister(_ number: Int32) {
    preconditionOnLoop()
    precondition(registrations[Int(number)] != nil, "descriptor \(number) is not registered")
    registrations[Int(number)] = nil
    do {
      try epoll.remove(number)
    } catch {
      preconditionFailure("epoll_ctl on \(number): \(error)")
    }
  }

  // MARK: - End of an iteration

  /// Adds a hook that runs at the end of every iteration, in order of addition, before
  /// `atIterationEnd` work.
  public func onEveryIterationEnd(_ hook: @escaping () -> Void) {
    preconditionOnLoop()
    iterationEndHooks.append(ClosureBox(run: hook))
  }

  /// Runs `work` once, at the end of this iteration. Work that it adds runs in the same iteration.
  public func atIterationEnd(_ work: @escaping () -> Void) {
    preconditionOnLoop()
    iterationEndWork.append(ClosureBox(run: work))
  }
}
