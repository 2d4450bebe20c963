import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import KubeClient
import Linux
import StoreClient

/// Performs the effects of `ClusterCore` on this host. It makes no decision of its own.
///
/// The locks that a step takes are kept until the step releases them, or the shell is destroyed.
final class HostShell {
  let directory: ClusterDirectory
  let loop: EventLoop
  let steps: StepPrinter
  var logger = Logger("keelson")
  /// The command's flags, for confirmations.
  var values: FlagValues?
  var restore: ClusterRestore?
  var s3: S3Client?
  var recovery = RecoveryResources()
  var supervisor: ClusterSupervisor?
  var updateElectionPeers: VirtualIPElector.PeerUpdate?

  var locks: [HostLock: HeldFile] = [:]
  var clients: [StoreConnection: StoreClient] = [:]
  var apiClient: APIClient?
  var startedSupervisor: Process?
  var newKeys: (host: PrivateKey, dns: PrivateKey)?
  var purge: ClusterPurge?
  var podNetworkCheck: PodNetworkCheck?
  private var state: HostState?

  final class HeldFile {
    let file: FileDescriptor

    init(_ file: consuming FileDescriptor) { self.file = file }
  }

  init(_ directory: ClusterDirectory, loop: EventLoop, steps: StepPrinter = StepPrinter()) {
    self.directory = directory
    self.loop = loop
    self.steps = steps
  }

  static var clock: ClockReading { ClockReading(instant: Machine.now(), wall: Machine.wallTime()) }

  /// Returns the state of a task that has observed nothing yet.
  static func initialState(in directory: ClusterDirectory) throws -> HostState {
    HostState(HostEnvironment(directory: directory, system: try .current), at: clock)
  }

  /// Runs a step of a command, and returns what it has observed. The next step continues from that.
  @discardableResult func run(_ step: HostStep) async throws -> HostState {
    var task = HostTask(step, state: try state ?? Self.initialState(in: directory))
    let error = await finish(&task)
    await closeClients()
    state = task.state
    if let error { throw error }
    return task.state
  }

  /// Runs a step without the process's event loop, so that no other task runs while it sleeps.
  @discardableResult static func runWithoutLoop(
    _ step: HostStep, in directory: ClusterDirectory, for supervisor: ClusterSupervisor? = nil
  ) throws -> HostState {
    var task = HostTask(step, state: try initialState(in: directory))
    let shell = HostShell(directory, loop: try EventLoop())
    shell.supervisor = supervisor
    while let effect = try task.nextEffect() {
      do {
        if case .sleep(let time) = effect {
          _ = shell.loop.run(atMost: time) { false }
        } else if try !shell.performNow(effect, &task.state) {
          throw CommandError("this host's roles have changed", advice: "run the command again")
        }
      } catch {
        try task.fail(error)
      }
      task.state.clock = clock
    }
    return task.state
  }

  /// Performs the remaining effects of a task, and returns its error.
  func finish(_ task: inout HostTask) async -> (any Error)? {
    do {
      while let effect = try task.nextEffect() {
        do {
          // A task that has the lock of the files must not let another task run on this thread.
          if try !performNow(effect, &task.state) { try await performLater(effect, &task.state) }
        } catch {
          try task.fail(error)
        }
        task.state.clock = Self.clock
      }
      return nil
    } catch {
      return error
    }
  }

  /// Returns false for an effect that has to wait.
  private func performNow(_ effect: HostEffect, _ state: inout HostState) throws -> Bool {
    switch effect {
    case .message(let message): show(message)
    case .file(let effect): try perform(effect, &state)
    case .process(let effect): try perform(effect, &state)
    case .keys(let effect): try perform(effect, &state)
    case .network(let effect): try perform(effect, &state)
    case .sleep, .store, .peer, .data, .supervisor, .workloads, .recovery: return false
    }
    return true
  }

  private func performLater(_ effect: HostEffect, _ state: inout HostState) async throws {
    switch effect {
    case .sleep(let time): try await loop.sleep(for: time)
    case .store(let effect): try await perform(effect, &state)
    case .peer(let effect): try await perform(effect, &state)
    case .data(let effect): try await perform(effect, &state)
    case .supervisor(let effect): try await supervisor?.perform(effect, &state)
    case .workloads(let effect): try await perform(effect, &state)
    case .recovery(let effect): try await perform(effect, &state)
    case .message, .file, .process, .keys, .network: break
    }
  }

  func show(_ message: HostMessage) {
    switch message {
    case .step(let step, let detail): steps.printStep(step, detail)
    case .output(let text): printOutput(text, terminator: "")
    case .notice(let text): printError(text)
    case .log(let level, let text, let fields):
      logger.log(
        level == .info ? .info : level == .warning ? .warn : .error, text,
        pairs: fields.map { [$0, $1] })
    }
  }
}

extension ClusterDirectory {
  /// Runs one step on this host.
  @discardableResult
  func run(_ step: HostStep, loop: EventLoop, steps: StepPrinter = StepPrinter()) async throws
    -> HostState
  {
    try await HostShell(self, loop: loop, steps: steps).run(step)
  }
}
