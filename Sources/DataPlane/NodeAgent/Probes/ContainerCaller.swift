import Base
import EventLoop
import Linux
import NodeAgentCore

/// Does to containers what their probes and hooks ask for, and looks at their processes. Each call
/// is answered once, at its time-out at the latest; on the loop's thread only.
final class ContainerCaller {
  private let loop: EventLoop
  private let podsFolder: String
  private let answer: (ContainerCall, CallOutcome) -> Void
  private let boot: String
  private let cgroups: CgroupHome
  private let network: NetworkProber
  private let runner: ProbeRunnerLink
  /// The commands beside processes of the host, by their pids.
  private var commands: [Int32: CommandBeside] = [:]

  init(
    podsFolder: String, loop: EventLoop, answer: @escaping (ContainerCall, CallOutcome) -> Void
  ) throws(Errno) {
    self.podsFolder = podsFolder
    self.loop = loop
    self.answer = { answer($0, $0.discountingFreeze($1)) }
    boot = try HostIdentity.boot()
    cgroups = try CgroupHome.discover()
    network = NetworkProber(loop: loop, answer: self.answer)
    runner = ProbeRunnerLink(podsFolder: podsFolder)
  }

  /// Never answers from within this call.
  func perform(_ call: ContainerCall) {
    if call.isProbe, PodFreezer.wasFrozen(call.uid, within: .zero) {
      return loop.submitLocally { [self] in answer(call, ContainerCall.frozenOutcome) }
    }
    let folder = PodDirectory("\(podsFolder)/\(call.uid)")
    let isContainer = call.spec.oci != nil
    switch call.action {
    case .look(let process):
      let group =
        isContainer ? ContainerCgroups(folder, in: cgroups).group(container: call.spec.name) : nil
      let sight = ProcessSight(of: process, boot: boot, group: group)
      loop.submitLocally { [self] in answer(call, .seen(sight)) }
    case .exec(let command) where isContainer:
      CommandWithin(command, call, folder: folder, loop: loop)
        .start(runner: runner) { [self] in answer(call, $0) }
    case .exec(let command): executeOnHost(command, for: call, in: folder)
    case .httpGet(let get): network.request(get, for: call)
    case .tcpSocket(let host, let port): network.connect(host, port, for: call)
    case .grpc(let port, let service): network.checkHealth(port, service, for: call)
    case .sleep(let seconds):
      _ = loop.schedule(after: min(.seconds(seconds), call.timeout)) { [self] in
        answer(call, .succeeded)
      }
    }
  }

  /// To be called for each child that the agent has reaped and does not know.
  func childEnded(pid: Int32, exit: ProcessExit) {
    runner.childEnded(pid: pid)
    commands.removeValue(forKey: pid)?.ended(exit)
  }

  func close() {
    for command in commands.values { command.process.killWithGroup() }
  }

  private func executeOnHost(
    _ arguments: [String], for call: ContainerCall, in folder: PodDirectory
  ) {
    let group = cgroups.group(folder.groupName(container: call.spec.name))
    do throws(Errno) {
      let command = try CommandBeside(
        arguments, call, groupFiles: group.processFiles.filter(Files.exists), loop: loop
      ) { [self] in answer(call, $0) }
      commands[command.process.pid] = command
    } catch {
      loop.submitLocally { [self] in
        answer(call, .errored("cannot execute \(arguments[0]): \(error)"))
      }
    }
  }
}

extension ContainerCall {
  /// It counts neither as a success nor as a failure.
  fileprivate static let frozenOutcome = CallOutcome.errored(
    "the pod is frozen while a backup copies its volumes")

  fileprivate var isProbe: Bool { [.startup, .readiness, .liveness].contains(purpose) }

  /// A probe that failed while the pod was frozen says nothing about the pod's health.
  fileprivate func discountingFreeze(_ outcome: CallOutcome) -> CallOutcome {
    guard isProbe, case .failed = outcome,
      PodFreezer.wasFrozen(uid, within: timeout + .seconds(1))
    else { return outcome }
    return Self.frozenOutcome
  }
}
