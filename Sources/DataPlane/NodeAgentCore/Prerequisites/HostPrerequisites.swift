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
  private(set) var excess: String?
  private(set) var retries = Retries()
  @IndirectOptional private var underWay: HostStep?
  private var measureAt: Instant?
  private var phase: Phase

  private enum Phase: Equatable {
    case bare
    case standing
    /// The parts that are left.
    case removing([HostStep.Part])
  }

  /// The kubelet looks as often.
  private static let measureInterval = Duration.seconds(10)

  /// `mayStand` says that an earlier life of the agent may have made something.
  init(mayStand: Bool = false) {
    phase = mayStand ? .standing : .bare
  }

  var isBare: Bool { phase == .bare }

  var isRemoving: Bool {
    if case .removing = phase { true } else { false }
  }

  /// Takes the next step towards a pod that stands. `contents` is nil while they are not known.
  mutating func build(_ setup: PodSetup, contents: VolumeContents?, _ turn: inout PrerequisiteStep)
  {
    // A pod that is wanted again begins on bare ground.
    if isRemoving { return remove(&turn) }
    phase = .standing
    guard underWay == nil, turn.hasReached(retries.due) else { return }
    guard let sandbox else { return begin(.makeSandbox(setup.sandbox), &turn) }
    guard addresses != nil else { return begin(.attachNetwork(setup.sandbox, sandbox), &turn) }
    if let contents, contents != volumes { return begin(.writeVolumes(contents, sandbox), &turn) }
    guard !setup.storage.isEmpty else { return }
    measureAt = measureAt ?? turn.now + Self.measureInterval
    if turn.hasReached(measureAt) {
      measureAt = nil
      begin(.measureStorage(setup.storage), &turn)
    }
  }

  /// Takes the next step towards bare ground.
  mutating func remove(_ turn: inout PrerequisiteStep) {
    guard underWay == nil else { return }
    if phase == .standing {
      self = HostPrerequisites()
      phase = .removing(HostStep.Part.allCases)
    }
    guard case .removing(let parts) = phase, let part = parts.first, turn.hasReached(retries.due)
    else { return }
    begin(.remove(part), &turn)
  }

  private mutating func begin(_ step: HostStep, _ turn: inout PrerequisiteStep) {
    underWay = step
    turn.commands.append(.host(step))
  }

  mutating func take(_ answer: HostStep.Answer, _ turn: inout PrerequisiteStep) {
    guard let step = underWay.take() else { return }
    switch answer {
    case .failed(let failure):
      let remark = Self.remark(on: step, failure.message)
      turn.remarks.append(remark)
      return retries.failed(remark.message, now: turn.now)
    case .sandbox(let made): sandbox = made
    case .addresses(let told): addresses = told
    case .excess(let text): excess = text
    case .signalled(let outcomes):
      turn.remarks += outcomes.map(\.remark)
      fallthrough
    case .done:
      if case .writeVolumes(let contents, _) = step { volumes = contents }
      if case .removing(let parts) = phase {
        phase = parts.count > 1 ? .removing(Array(parts.dropFirst())) : .bare
      }
    }
    retries = Retries()
  }

  /// The reasons are the kubelet's (events/event.go).
  private static func remark(on step: HostStep, _ cause: String) -> EventMessage {
    switch step {
    case .makeSandbox, .attachNetwork:
      .warning("FailedCreatePodSandBox", "Failed to create pod sandbox: \(cause)")
    case .writeVolumes, .measureStorage: .warning("FailedMount", cause)
    case .remove: .warning("FailedKillPod", "error killing pod: \(cause)")
    }
  }
}
