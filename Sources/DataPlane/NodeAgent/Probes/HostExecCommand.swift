import Base
import EventLoop
import Linux
import NodeAgentCore

/// A probe or hook command for a pod that runs as host processes. It runs with the container's
/// environment, working directory and cgroup.
final class HostExecCommand {
  let process: Process
  private var output: ContainerOutput?
  private var result: CommandOutputCollector
  private var timer: LoopTimer?
  private let loop: EventLoop
  private var completion: ((ProbeOrHookResult) -> Void)?

  /// `completion` is called once, asynchronously.
  init(
    _ arguments: [String], _ call: ProbeOrHookCall, groupFiles: [String], loop: EventLoop,
    completion: @escaping (ProbeOrHookResult) -> Void
  ) throws(Errno) {
    self.loop = loop
    self.completion = completion
    result = CommandOutputCollector(of: arguments)
    var specification = try ProcessSpecification(hostCommand: arguments, of: call.spec)
    let pipe = try Pipe()
    specification.descriptors = [nil, pipe.writer.rawValue, pipe.writer.rawValue]
    specification.deathSignal = .kill
    specification.cgroupFiles = groupFiles
    process = try OOMScore.spawn(specification, score: OOMScore.read(of: call.process.pid))
    output = try ContainerOutput(pipe.reader.duplicate(), loop: loop) { [unowned self] bytes, _ in
      result.append(bytes)
    }
    timer = loop.schedule(after: call.timeout) { [weak self] in self?.timedOut(after: call.timeout)
    }
  }

  /// Call this after the process has been reaped.
  func processExited(_ exit: ProcessExit) {
    output?.drainAndDiscardRest()
    output = nil
    if let timer { loop.cancel(timer) }
    completeWithResult(result.exitResult(code: exit.shellCode))
  }

  private func timedOut(after timeout: Duration) {
    timer = nil
    process.killWithGroup()
    completeWithResult(result.timeoutResult(after: timeout))
  }

  private func completeWithResult(_ outcome: ProbeOrHookResult) {
    let completion = completion.take()
    completion?(outcome)
  }
}

extension Process {
  /// Kills a child that is or will become a process group leader, and all members of that group.
  func killWithGroup() {
    do throws(Errno) {
      try signal(.kill)
      try Process.signalGroup(pid, .kill)
    } catch {
      // The process has already exited, or has no group yet.
      return
    }
  }
}
