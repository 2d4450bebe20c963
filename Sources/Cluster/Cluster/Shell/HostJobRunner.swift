import ClusterCore
import EventLoop
import Linux

/// Runs the jobs of a `HostCore` on an event loop, each with a shell of its own.
final class HostJobRunner {
  private let host: CoreHost<HostCore>
  private let loop: EventLoop
  private let makeShell: () -> HostShell
  /// The shells of the jobs that continue without a pause, which keep their store connections.
  private var shells: [Int: HostShell] = [:]

  init(
    _ jobs: [HostJob], in directory: ClusterDirectory, loop: EventLoop,
    makeShell: @escaping () -> HostShell
  ) throws {
    host = CoreHost(HostCore(jobs, state: try HostShell.initialState(in: directory)), on: loop)
    self.loop = loop
    self.makeShell = makeShell
    host.setEffectHandler { [weak self] in self?.perform($0) }
    host.enqueue(.tick)
  }

  func trigger(_ trigger: HostTrigger) { host.enqueue(.triggered(trigger)) }

  private func perform(_ effect: HostCore.Effect) {
    switch effect {
    case .run(let job, let task): run(task, of: job)
    case .message(let message): makeShell().show(message)
    case .setProblems(let problems, let job): ProcessProblemsFile.set(problems, of: job)
    case .wake(let due): host.scheduleTick(at: due)
    }
  }

  private func run(_ task: HostTask, of job: Int) {
    let bound = LoopBound(
      (runner: self, shell: shells.removeValue(forKey: job) ?? makeShell()), on: loop)
    Task(executorPreference: loop) { [loop] in
      var task = task
      let error = await bound.value.shell.finish(&task)
      let continues =
        error == nil && task.state.delay == .zero && bound.value.shell.clients.count == 1
      if !continues { await bound.value.shell.closeClients() }
      loop.submit { [state = task.state] in
        let (runner, shell) = bound.value
        shell.locks = [:]
        if continues { runner.shells[job] = shell }
        runner.host.enqueue(.finished(job: job, state, error))
      }
    }
  }
}
