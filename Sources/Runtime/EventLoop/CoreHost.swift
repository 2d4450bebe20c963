public import Base
internal import Linux

/// Runs a `Core` state machine on an event loop. It queues events, passes them to `step` at the end
/// of each loop iteration, hands the effects to the effect handler in order, and schedules ticks.
///
/// An event caused by an effect is processed after all effects of that batch, in the same
/// iteration. All methods must be called on the loop's thread.
///
/// The code that runs for each event is inlinable, so that other modules can specialize it for the
/// state machine's types, which halves its cost.
public final class CoreHost<HostedCore: Core & ~Copyable> {
  /// The hosted state machine. Between calls of `step`, callers may query it, or give it a resource
  /// such as a memory-mapped file.
  public var core: HostedCore {
    @inlinable _read { yield storedCore }
    @inlinable _modify { yield &storedCore }
  }
  public var onStep: ((Duration) -> Void)?

  @usableFromInline let loop: EventLoop
  @usableFromInline var storedCore: HostedCore
  @usableFromInline var perform: ((HostedCore.Effect) -> Void)?
  @usableFromInline var events: [HostedCore.Event] = []
  @usableFromInline var effects: [HostedCore.Effect] = []
  @usableFromInline var isStepScheduled = false
  @usableFromInline var isClosed = false
  private var timer: (timer: LoopTimer, due: Instant)?

  /// The maximum array capacity for events or effects that is retained between calls of `step`.
  @inlinable static var retainedCapacity: Int { 1_024 }

  public init(_ core: consuming HostedCore, on loop: EventLoop) {
    loop.preconditionOnLoop()
    storedCore = core
    self.loop = loop
  }

  /// Sets the closure that performs the effects. Call it before the first event.
  public func setEffectHandler(_ perform: @escaping (HostedCore.Effect) -> Void) {
    self.perform = perform
  }

  /// Queues an event. The state machine receives all queued events at the end of this iteration.
  @inlinable public func enqueue(_ event: HostedCore.Event) {
    loop.preconditionOnLoop()
    guard !isClosed else { return }
    events.append(event)
    guard !isStepScheduled else { return }
    isStepScheduled = true
    loop.atIterationEnd { [self] in processQueuedEvents() }
  }

  /// Schedules a tick at `due`, unless an earlier tick is already scheduled.
  public func scheduleTick(at due: Instant) {
    loop.preconditionOnLoop()
    guard !isClosed else { return }
    if let timer {
      guard due < timer.due else { return }
      loop.cancel(timer.timer)
    }
    let newTimer = loop.schedule(after: max(.zero, due - Machine.now())) { [weak self] in
      self?.timer = nil
      self?.enqueue(.tick)
    }
    timer = (newTimer, due)
  }

  /// Stops delivering events. The effects of the current batch of events are still performed.
  public func close() {
    loop.preconditionOnLoop()
    isClosed = true
    events = []
    if let timer { loop.cancel(timer.timer) }
    timer = nil
  }

  @inlinable func processQueuedEvents() {
    isStepScheduled = false
    guard !events.isEmpty, let perform else {
      return precondition(events.isEmpty, "no handler is set for the core's effects")
    }
    // Swap the arrays out, so that events that an effect causes synchronously are queued for the
    // next call of `step`.
    var (batch, stepEffects) = ([HostedCore.Event](), [HostedCore.Effect]())
    swap(&batch, &events)
    swap(&stepEffects, &effects)
    let startedAt = moment
    storedCore.step(batch, at: startedAt, into: &stepEffects)
    if let onStep { onStep(elapsed(since: startedAt.instant)) }
    for effect in stepEffects { perform(effect) }
    // Reuse the arrays' capacity, unless an unusually large batch has grown them.
    batch.removeAll(keepingCapacity: batch.count <= Self.retainedCapacity)
    stepEffects.removeAll(keepingCapacity: stepEffects.count <= Self.retainedCapacity)
    if events.isEmpty { swap(&batch, &events) }
    if effects.isEmpty { swap(&stepEffects, &effects) }
  }

  @usableFromInline var moment: ClockReading {
    ClockReading(instant: Machine.now(), wall: Machine.wallTime())
  }

  @usableFromInline
  func elapsed(since instant: Instant) -> Duration { Machine.now() - instant }
}
