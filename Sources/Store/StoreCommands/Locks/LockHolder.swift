import Base
import EtcdAPI
import EventLoop
import Linux
import StoreClient

/// Acquires a lock or wins an election, and holds it until a signal or the exit of a program.
///
///     waiting --acquired--> holding --signal, or the program exits--> the lease is revoked
///        |                     |
///        +----- key lost ------+--> the program is stopped --> failure
struct LockHolder {
  let session: CommandSession
  let name: String
  let value: Bytes
  let ttlSeconds: Int64
  /// The program to run while the lock is held. If it is empty, the key is printed instead.
  let program: [String]
  /// The error message for a lost key.
  let lossMessage: String

  /// The time between SIGTERM and SIGKILL for a program whose lock is lost.
  private static let gracePeriod = Duration.seconds(2)

  /// Whether the program gets its own process group, so that signals reach its children too. On a
  /// terminal it does not, because a background group cannot read from it.
  private let hasOwnGroup = !StandardStream.input.isTerminal

  private enum LockEvent: Sendable {
    case acquired(RangeResponse)
    case failed(StoreError)
    case signal(Signal)
    case programExited
  }

  func run() async throws(CommandFailure) {
    let (inputs, sink) = AsyncStream<LockEvent>.makeStream()
    try session.onStopSignal { sink.yield(.signal($0)) }
    let client = try session.makeClient()
    let lease: Int64
    do {
      lease = try await client.leaseGrant(ttl: ttlSeconds).id
    } catch {
      throw CommandFailure(error)
    }
    let candidate = LockCandidate(name: name, lease: lease, client: client)
    let failure = await withTaskGroup(of: Void.self, returning: CommandFailure?.self) { group in
      group.addTask { await Self.keepLeaseAlive(candidate, sink) }
      group.addTask { [value] in await Self.acquireAndHoldLock(candidate, value, sink) }
      defer { group.cancelAll() }
      do throws(CommandFailure) {
        try await handleLockEvents(inputs, sink)
        return nil
      } catch {
        // Print the error now, because releasing the lock may take until the request timeout.
        session.console.writeError(Bytes(error.text))
        return CommandFailure(exitStatus: error.exitStatus, "")
      }
    }
    try await release(candidate, after: failure)
  }

  private static func keepLeaseAlive(
    _ candidate: LockCandidate, _ sink: AsyncStream<LockEvent>.Continuation
  ) async {
    do throws(StoreError) { try await candidate.keepLeaseAlive() } catch {
      sink.yield(.failed(error))
    }
  }

  private static func acquireAndHoldLock(
    _ candidate: LockCandidate, _ value: Bytes, _ sink: AsyncStream<LockEvent>.Continuation
  ) async {
    do throws(StoreError) {
      let held = try await candidate.acquire(value: value)
      sink.yield(.acquired(held))
      try await candidate.awaitLockLoss(of: held)
      sink.yield(.failed(.leaseExpired))
    } catch {
      sink.yield(.failed(error))
    }
  }

  private func handleLockEvents(
    _ inputs: AsyncStream<LockEvent>, _ sink: AsyncStream<LockEvent>.Continuation
  ) async throws(CommandFailure) {
    var isHeld = false
    var child: Process?
    var loss: CommandFailure?
    for await input in inputs {
      switch input {
      case .acquired(let held):
        isHeld = true
        if program.isEmpty { try session.show(held) } else { child = try startProgram(held, sink) }
      case .signal(let signal):
        guard isHeld else { throw CommandFailure(.cancelled) }
        guard let child else { return }
        // The lock is held until the program has exited. If signaling fails, it has already exited.
        try? hasOwnGroup ? Process.signalGroup(child.pid, signal) : child.signal(signal)
      case .failed(let error):
        guard let child else { throw commandFailure(error) }
        if loss == nil { stop(child) }
        loss = loss ?? commandFailure(error)
      case .programExited:
        if loss != nil, hasOwnGroup, let child { try? Process.signalGroup(child.pid, .kill) }
        let exit = try? child?.wait()
        if let loss { throw loss }
        let status = exit?.shellCode ?? CommandFailure.Code.error.rawValue
        if status != 0 { throw CommandFailure(exitStatus: status, "exit status \(status)") }
        return
      }
    }
  }

  private func commandFailure(_ error: StoreError) -> CommandFailure {
    guard error == .leaseExpired else { return CommandFailure(error) }
    return CommandFailure(
      .error, lossMessage,
      hint: "The lease expired or was revoked, or the key was deleted. "
        + "Another client may hold \(GoStringFormatting.quoted(name)) now.")
  }

  private func startProgram(
    _ held: RangeResponse, _ sink: AsyncStream<LockEvent>.Continuation
  ) throws(CommandFailure) -> Process {
    var environment = session.console.environment
    guard
      let path = Process.findExecutable(program[0], path: environment["PATH"] ?? "/usr/bin:/bin")
    else {
      throw CommandFailure(.error, "exec: \"\(program[0])\": executable file not found in $PATH")
    }
    environment["ETCD_LOCK_KEY"] = held.kvs.first?.key.text
    environment["ETCD_LOCK_REV"] = "\(held.header?.revision ?? 0)"
    var specification = ProcessSpecification(path, Array(program.dropFirst()))
    specification.environment = environment.map { "\($0.key)=\($0.value)" }.sorted()
    specification.descriptors = [nil, 1, 2]
    // Terminate the program if this process is killed, because the lease is no longer renewed.
    specification.deathSignal = .terminate
    specification.newGroup = hasOwnGroup
    do {
      let child = try Process.spawn(specification)
      _ = try ProcessWatcher(pid: child.pid, loop: session.console.loop) {
        sink.yield(.programExited)
      }
      return child
    } catch {
      throw CommandFailure(.error, "cannot run \(program[0]): \(error)")
    }
  }

  private func stop(_ child: Process) {
    // Unlike the pid, the descriptor cannot refer to another process when the timer fires.
    guard let descriptor = try? ProcessDescriptor(pid: child.pid) else { return }
    try? hasOwnGroup ? Process.signalGroup(child.pid, .terminate) : descriptor.signal(.terminate)
    _ = session.console.loop.schedule(after: Self.gracePeriod) { try? descriptor.signal(.kill) }
  }

  /// Revokes the lease, which deletes the key, and then throws the earlier failure.
  private func release(
    _ candidate: LockCandidate, after failure: CommandFailure?
  ) async throws(CommandFailure) {
    do throws(StoreError) {
      _ = try await candidate.client.leaseRevoke(id: candidate.lease)
    } catch .status(.leaseNotFound) { throw failure ?? self.commandFailure(.leaseExpired) } catch {
      throw failure
        ?? CommandFailure(
          .error, "cannot release \(GoStringFormatting.quoted(name)): \(error)",
          hint: "It is released when its lease expires, within \(ttlSeconds) s.")
    }
    if let failure { throw failure }
  }
}
