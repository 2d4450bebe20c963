import Base

/// A value that the host provides for each attempt of a container, such as its devices.
struct AttemptPrerequisite<Value: Sendable>: Sendable {
  private var attempt: Int
  /// Nil until the host has provided it.
  private(set) var value: Value?
  private(set) var isUnderWay = false
  private var retries = Retries()

  /// Continues `known` if that is for the same attempt, or has a command in progress.
  init(attempt: Int, continuing known: Self?) {
    if let known, known.attempt == attempt || known.isUnderWay {
      self = known
    } else {
      self.attempt = attempt
    }
  }

  var obstacle: WaitingReason? {
    (value == nil ? retries.cause : nil).map {
      WaitingReason(reason: "ContainerCreating", message: $0)
    }
  }

  mutating func advance(_ command: PrerequisiteCommand, _ turn: inout PrerequisiteStep) {
    guard value == nil, !isUnderWay, turn.hasReached(retries.due) else { return }
    isUnderWay = true
    turn.commands.append(command)
  }

  /// Discards a value that was not usable, so that it is requested again after a delay.
  mutating func reject(because reason: String, _ turn: inout PrerequisiteStep) {
    value = nil
    retries.failed(reason, now: turn.now)
    _ = turn.hasReached(retries.due)
  }

  mutating func take(
    _ result: Result<Value, HostFailure>, for container: String, reason: String,
    _ turn: inout PrerequisiteStep
  ) {
    isUnderWay = false
    switch result {
    case .success(let value): self.value = value
    case .failure(let failure):
      retries.failed(failure.message, now: turn.now)
      turn.remarks.append(.warning(reason, failure.message, container: container))
    }
  }
}
