import Base

/// A description of work on a host: effects in order, and decisions that return further steps.
///
/// Every lifecycle command and every background job is such a value. It does nothing by itself. A
/// `HostTask` turns it into effects, which a real or a simulated host performs.
public indirect enum HostStep: Sendable, ExpressibleByArrayLiteral {
  public typealias Decision = @Sendable (inout HostState) throws -> HostStep
  public typealias Recovery = @Sendable (any Error) throws -> HostStep

  case effect(HostEffect)
  case sequence([HostStep])
  /// Chooses the next steps from what the earlier effects have observed.
  case decide(Decision)
  /// Runs a step. If it fails, its remaining effects are skipped, and the recovery runs instead.
  case attempt(HostStep, Recovery)

  public init(arrayLiteral steps: HostStep...) { self = .sequence(steps) }
}

// MARK: - Control flow

extension HostStep {
  public static func when(_ condition: Bool, _ step: @autoclosure () throws -> HostStep) rethrows
    -> HostStep
  {
    condition ? try step() : []
  }

  public static func forEach<Element>(
    _ elements: some Sequence<Element>, _ step: (Element) throws -> HostStep
  ) rethrows -> HostStep {
    .sequence(try elements.map(step))
  }

  /// A decision that has no further steps: it changes the state, or throws.
  public static func update(_ body: @escaping @Sendable (inout HostState) throws -> Void)
    -> HostStep
  {
    .decide {
      try body(&$0)
      return []
    }
  }

  public static func fail(_ error: any Error) -> HostStep { .decide { _ in throw error } }

  public func then(_ decision: @escaping Decision) -> HostStep { [self, .decide(decision)] }

  public func check(_ body: @escaping @Sendable (inout HostState) throws -> Void) -> HostStep {
    [self, .update(body)]
  }

  public func recovering(_ recovery: @escaping Recovery) -> HostStep { .attempt(self, recovery) }

  public var ignoringErrors: HostStep { recovering { _ in [] } }

  /// Runs `success` if this step succeeds. The recovery does not cover the failures of `success`.
  public func then(_ success: @escaping Decision, orElse recovery: @escaping Recovery) -> HostStep {
    let attempt = check { $0.outcome = nil }.recovering { error in .update { $0.outcome = error } }
    return attempt.then { host in try host.outcome.map(recovery) ?? success(&host) }
  }

  /// Runs `cleanup` after this step, even if it fails.
  public func finally(_ cleanup: HostStep) -> HostStep {
    [recovering { [cleanup, .fail($0)] }, cleanup]
  }

  /// Replaces a failure with one that has the message "`context`: error".
  public func withContext(_ context: String, advice: String = "") -> HostStep {
    recovering { throw CommandError("\(context): \($0)", advice: advice) }
  }

  /// Repeats this step until `pending` returns nil. After `timeout`, `orElse` gets its last result,
  /// which is the reason for waiting.
  public func repeating(
    within timeout: Duration, every interval: Duration = .milliseconds(25),
    while pending: @escaping @Sendable (inout HostState) throws -> String?,
    orElse: @escaping @Sendable (String) throws -> HostStep
  ) -> HostStep {
    @Sendable func round(until deadline: Instant) -> HostStep {
      then { host in
        guard let reason = try pending(&host) else { return [] }
        guard host.clock.instant < deadline else { return try orElse(reason) }
        return [.sleep(interval), round(until: deadline)]
      }
    }
    return .decide { round(until: $0.clock.instant + timeout) }
  }

  /// Repeats this step until the condition holds. After `timeout`, it runs `expiry` instead.
  func repeating(
    within timeout: Duration, every interval: Duration = .milliseconds(25),
    orElse expiry: HostStep = [], until isDone: @escaping @Sendable (HostState) -> Bool
  ) -> HostStep {
    repeating(within: timeout, every: interval) {
      isDone($0) ? nil : ""
    } orElse: { _ in
      expiry
    }
  }

  /// Repeats this step while it fails with an error that `isTemporary` accepts. After `timeout`,
  /// the last error is thrown.
  public func retrying(
    within timeout: Duration, every interval: Duration = .milliseconds(25),
    if isTemporary: @escaping @Sendable (any Error) -> Bool = { _ in true }
  ) -> HostStep {
    @Sendable func round(until deadline: Instant) -> HostStep {
      recovering { error in
        .decide { host in
          guard isTemporary(error), host.clock.instant < deadline else { throw error }
          return [.sleep(interval), round(until: deadline)]
        }
      }
    }
    return .decide { round(until: $0.clock.instant + timeout) }
  }
}

// MARK: - Effects

extension HostStep {
  public static func sleep(_ time: Duration) -> HostStep { .effect(.sleep(time)) }
  public static func file(_ effect: FileEffect) -> HostStep { .effect(.file(effect)) }
  public static func process(_ effect: ProcessEffect) -> HostStep { .effect(.process(effect)) }
  public static func network(_ effect: NetworkEffect) -> HostStep { .effect(.network(effect)) }
  public static func store(_ effect: HostStoreEffect) -> HostStep { .effect(.store(effect)) }
  public static func peer(_ effect: PeerEffect) -> HostStep { .effect(.peer(effect)) }
  public static func data(_ effect: DataEffect) -> HostStep { .effect(.data(effect)) }
  public static func keys(_ effect: KeyEffect) -> HostStep { .effect(.keys(effect)) }
  public static func workloads(_ effect: WorkloadEffect) -> HostStep { .effect(.workloads(effect)) }
  public static func recovery(_ effect: RecoveryEffect) -> HostStep { .effect(.recovery(effect)) }
  public static func supervisor(_ effect: SupervisorEffect) -> HostStep {
    .effect(.supervisor(effect))
  }

  /// Shows a completed step of a command.
  public static func report(_ step: String, _ detail: String) -> HostStep {
    .effect(.message(.step(step, detail)))
  }

  static func output(_ text: String) -> HostStep { .effect(.message(.output(text))) }

  public static func warn(_ text: String?) -> HostStep {
    text.map { .effect(.message(.notice("Warning: " + $0))) } ?? []
  }

  public static func log(
    _ level: HostMessage.Level, _ text: String, _ fields: KeyValuePairs<String, String> = [:]
  ) -> HostStep {
    .effect(.message(.log(level, text, fields.map { ($0.key, $0.value) })))
  }

  /// Runs the steps that `decision` returns for the saved plan, after reading the host's files.
  public static func withPlan(
    _ decision: @escaping @Sendable (ClusterPlan, inout HostState) throws -> HostStep
  ) -> HostStep {
    HostStep.file(.readAll).then { try decision($0.files.requirePlan(), &$0) }
  }
}
