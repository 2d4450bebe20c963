/// The progress of one `HostStep`. It returns one effect at a time.
///
/// The caller performs the effect, records what it observed in `state`, and asks for the next one.
/// A task is a value and keeps nothing else, so a process that is killed loses only its position.
public struct HostTask: Sendable {
  public var state: HostState
  /// The remaining work, with the next step last.
  private var frames: [Frame]

  private enum Frame: Sendable {
    case step(HostStep)
    /// The end of an `attempt`.
    case recovery(HostStep.Recovery)
  }

  public init(_ step: HostStep, state: HostState) {
    self.state = state
    frames = [.step(step)]
  }

  /// Returns nil when the task has finished. Throws if it has failed.
  public mutating func nextEffect() throws -> HostEffect? {
    while let frame = frames.popLast() {
      guard case .step(let step) = frame else { continue }
      switch step {
      case .effect(let effect): return effect
      case .sequence(let steps): frames += steps.reversed().map(Frame.step)
      case .attempt(let step, let recovery): frames += [.recovery(recovery), .step(step)]
      case .decide(let decision):
        do { frames.append(.step(try decision(&state))) } catch { try fail(error) }
      }
    }
    return nil
  }

  /// Reports that the last effect has failed. Throws if no step recovers from the error.
  public mutating func fail(_ error: any Error) throws {
    while let frame = frames.popLast() {
      guard case .recovery(let recovery) = frame else { continue }
      return frames.append(.step(.decide { _ in try recovery(error) }))
    }
    throw error
  }
}
