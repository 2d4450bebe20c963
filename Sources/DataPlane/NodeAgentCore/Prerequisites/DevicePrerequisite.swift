import Base

/// The devices for one attempt of a container.
struct DevicePrerequisite: Sendable {
  let attempt: Int
  /// Nil until the devices are allocated.
  private(set) var edits: ContainerEdits?
  private(set) var isUnderWay = false
  private var retries = Retries()

  init(attempt: Int) {
    self.attempt = attempt
  }

  var obstacle: WaitingReason? {
    retries.cause.map { WaitingReason(reason: "ContainerCreating", message: $0) }
  }

  mutating func advance(_ request: DeviceRequest, _ turn: inout PrerequisiteStep) {
    guard edits == nil, !isUnderWay, turn.hasReached(retries.due) else { return }
    isUnderWay = true
    turn.commands.append(.devices(request))
  }

  mutating func take(
    _ result: Result<ContainerEdits, HostFailure>, for container: String,
    _ turn: inout PrerequisiteStep
  ) {
    isUnderWay = false
    switch result {
    case .success(let edits): (self.edits, retries) = (edits, Retries())
    case .failure(let failure):
      retries.failed(failure.message, now: turn.now)
      turn.remarks.append(.warning("FailedAllocateDevices", failure.message, container: container))
    }
  }
}
