import Base

/// The parts of a pod that stand on its host, made and removed one step at a time.
///
///     bare --> sandbox --> network --> volumes --> (volumes anew | storage measured)*
///     any of these --> containers, network, volumes and sandbox removed --> bare
///
/// Nothing of this is durable. Every step finds what an earlier one left, so an agent that starts
/// again simply takes them all once more.
struct HostPrerequisites: Sendable {
  @IndirectOptional private(set) var sandbox: Sandbox?
  /// Nil until the network has answered.
  private(set) var addresses: [String]?
  private(set) var volumes: VolumeContents?
  /// Says where the pod has used more storage than it may.
  private(set) var storageViolation: String?
  private(set) var retries = RetryState()
  @IndirectOptional private var currentStep: HostStep?
  private var measureAt: Instant?
  private var phase: Phase

  private enum Phase: Equatable {
    case empty
    case provisioned
    /// The parts that are left.
    case removing([HostStep.Part])
  }

  /// The kubelet looks as often.
  private static let measureInterval = Duration.seconds(10)

  /// `mayExist` says that an earlier life of the agent may have made something.
  init(mayExist: Bool = false) {
    phase = mayExist ? .provisioned : .empty
  }

  var isEmpty: Bool { phase == .empty }

  var isRemoving: Bool {
    if case .removing = phase { true } else { false }
  }

  /// Takes the next step towards a pod that stands. `contents` is nil while they are not known.
  mutating func advance(
    _ setup: PodSetup, contents: VolumeContents?, _ context: inout PrerequisiteContext
  ) {
    // A pod that is wanted again begins on bare ground.
    if isRemoving { return remove(&context) }
    phase = .provisioned
    guard currentStep == nil, context.hasReached(retries.due) else { return }
    guard let sandbox else { return start(.createSandbox(setup.sandbox), &context) }
    guard addresses != nil else { return start(.attachNetwork(setup.sandbox, sandbox), &context) }
    if let contents, contents != volumes {
      return start(.writeVolumes(contents, sandbox), &context)
    }
    guard !setup.storage.isEmpty else { return }
    measureAt = measureAt ?? context.now + Self.measureInterval
    if context.hasReached(measureAt) {
      measureAt = nil
      start(.measureStorage(setup.storage), &context)
    }
  }

  /// Takes the next step towards bare ground.
  mutating func remove(_ context: inout PrerequisiteContext) {
    guard currentStep == nil else { return }
    if phase == .provisioned {
      self = HostPrerequisites()
      phase = .removing(HostStep.Part.allCases)
    }
    guard case .removing(let parts) = phase, let part = parts.first, context.hasReached(retries.due)
    else { return }
    start(.remove(part), &context)
  }

  private mutating func start(_ step: HostStep, _ context: inout PrerequisiteContext) {
    currentStep = step
    context.commands.append(.host(step))
  }

  mutating func handle(_ result: HostStep.Outcome, _ context: inout PrerequisiteContext) {
    guard let step = currentStep.take() else { return }
    switch result {
    case .failed(let failure):
      let event = Self.failureEvent(on: step, failure.message)
      context.events.append(event)
      return retries.recordFailure(event.message, now: context.now)
    case .sandbox(let created): sandbox = created
    case .addresses(let assigned): addresses = assigned
    case .storageLimitExceeded(let text): storageViolation = text
    case .signalled(let outcomes):
      context.events += outcomes.map(\.event)
      fallthrough
    case .done:
      if case .writeVolumes(let contents, _) = step { volumes = contents }
      if case .removing(let parts) = phase {
        phase = parts.count > 1 ? .removing(Array(parts.dropFirst())) : .empty
      }
    }
    retries = RetryState()
  }

  /// The reasons are the kubelet's (events/event.go).
  private static func failureEvent(on step: HostStep, _ cause: String) -> EventMessage {
    switch step {
    case .createSandbox, .attachNetwork:
      .warning("FailedCreatePodSandBox", "Failed to create pod sandbox: \(cause)")
    case .writeVolumes, .measureStorage: .warning("FailedMount", cause)
    case .remove: .warning("FailedKillPod", "error killing pod: \(cause)")
    }
  }
}
