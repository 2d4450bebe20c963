public import Base
internal import Linux

/// Runs one core on a loop: gathers its events, steps it at the turn's end, carries out its effects
/// in order, and wakes it in time.
///
///     shell --take--> events --turn's end--> core.step --effects--> shell
///                        ^                                            |
///                        +-- tick <-- timer <---------- wake ---------+
///
/// An event that an effect causes is stepped behind all effects of its step, in the same turn.
/// Every verb is for the loop's thread.
///
/// What runs for each event and step is inlinable: in another module it is then made for the core's
/// own types, which halves its cost.
public final class CoreHost<HostedCore: Core & ~Copyable> {
  /// The core between its steps: for questions, such as how far it is, and for what a shell lends
  /// it, such as a file in the place of memory.
  public var core: HostedCore {
    @inlinable _read { yield storedCore }
    @inlinable _modify { yield &storedCore }
  }
  /// Hears how long each step took.
  public var onStep: ((Duration) -> Void)?

  @usableFromInline let loop: EventLoop
  @usableFromInline var storedCore: HostedCore
  @usableFromInline var perform: ((HostedCore.Effect) -> Void)?
  @usableFromInline var events: [HostedCore.Event] = []
  @usableFromInline var effects: [HostedCore.Effect] = []
  @usableFromInline var isStepScheduled = false
  @usableFromInline var isClosed = false
  private var timer: (timer: LoopTimer, due: Instant)?

  /// Events, or effects, of one step whose room is kept for the next one.
  @inlinable static var retainedCapacity: Int { 1_024 }

  public init(_ core: consuming HostedCore, on loop: EventLoop) {
    loop.preconditionOnLoop()
    storedCore = core
    self.loop = loop
  }

  /// Names who carries the effects out; it must be there before the first event.
  public func setEffectHandler(_ perform: @escaping (HostedCore.Effect) -> Void) {
    self.perform = perform
  }

  /// Hands in what happened. The core is stepped at the end of this turn, once for all of it.
  @inlinable
  public func enqueue(_ event: HostedCore.Event) {
    loop.preconditionOnLoop()
    guard !isClosed else { return }
    events.append(event)
    guard !isStepScheduled else { return }
    isStepScheduled = true
    loop.atIterationEnd { [self] in step() }
  }

  /// Sees to it that the core gets a tick at `due`; an earlier one that was asked for stands.
  public func wake(at due: Instant) {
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

  /// Steps the core no more; effects of the step under way are still carried out.
  public func close() {
    loop.preconditionOnLoop()
    isClosed = true
    events = []
    if let timer { loop.cancel(timer.timer) }
    timer = nil
  }

  @inlinable
  func step() {
    isStepScheduled = false
    guard !events.isEmpty, let perform else {
      return precondition(events.isEmpty, "nobody carries out what the core decides")
    }
    // Taken out: what an effect causes at once is gathered for the next step.
    var (batch, stepEffects) = ([HostedCore.Event](), [HostedCore.Effect]())
    swap(&batch, &events)
    swap(&stepEffects, &effects)
    let startedAt = moment
    storedCore.step(batch, at: startedAt, into: &stepEffects)
    if let onStep { onStep(elapsed(since: startedAt.instant)) }
    for effect in stepEffects { perform(effect) }
    // Their room is used again, unless one step in many has made them large.
    batch.removeAll(keepingCapacity: batch.count <= Self.retainedCapacity)
    stepEffects.removeAll(keepingCapacity: stepEffects.count <= Self.retainedCapacity)
    if events.isEmpty { swap(&batch, &events) }
    if effects.isEmpty { swap(&stepEffects, &effects) }
  }

  @usableFromInline var moment: Moment {
    Moment(instant: Machine.now(), wall: Machine.wallTime())
  }

  @usableFromInline
  func elapsed(since instant: Instant) -> Duration { Machine.now() - instant }
}
