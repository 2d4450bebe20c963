import Base
import StoreServerCore

extension SimulatedControlPlane {
  func injectFault() {
    guard !isFaultFree, !plan.faults.isEmpty else { return }
    counters.faults += 1
    inject(world.random.pick(plan.faults))
    schedule(.fault, after: .milliseconds(world.random.randomBelow(2 * plan.pauseBetweenFaults)))
  }

  private func inject(_ fault: ControlPlaneFaultPlan.Fault) {
    let process = world.random.pick(processes)
    let node = world.random.pick(nodes)
    logEvent("fault", "\(fault)", [["process", "\(process.number)"], ["node", node.name]])
    switch fault {
    case .killProcess: process.kill(in: self)
    case .killBehindWrites: process.writesBeforeKill = world.random.randomBelow(5)
    case .pauseProcess: pauseProcess(process.number)
    case .pauseBehindWrites: process.writesBeforePause = world.random.randomBelow(5)
    case .stopProcess: process.stopGracefully(in: self)
    case .breakConnections:
      process.client?.breakConnections()
      node.client?.breakConnections()
    case .stallConnections:
      process.client?.stall(for: .milliseconds(500 + world.random.randomBelow(15_000)))
    case .laggardTakesOver:
      // Make this process become leader before it has seen the pods that its predecessor created.
      process.client?.laggingKeyPrefix = "/registry/pods/"
      for other in processes where other !== process {
        other.writesBeforeKill = 2 + world.random.randomBelow(5)
      }
    case .handOver:
      for host in world.hosts { world.deliver(host, .transferLeadership) }
    case .storeCrash: world.crashMember(world.random.randomBelow(world.hosts.count))
    case .compaction: compact()
    case .nodeReboots: node.reboot(in: self)
    case .agentKilled: node.killAgent(in: self)
    case .agentPaused:
      node.pause()
      schedule(
        .nodeResume(node.number), after: .milliseconds(500 + world.random.randomBelow(20_000)))
    case .nodeSlow:
      // The delay is too short for the node to miss its heartbeat.
      let delay = Duration.milliseconds(1_000 + world.random.randomBelow(5_000))
      node.client?.stall(for: delay)
    case .supervisorKilled: node.killSupervisor(in: self)
    }
  }

  /// Compacts the store up to, or nearly up to, the last revision that the checkers have seen.
  /// Watchers must tolerate the loss of that history.
  private func compact() {
    let revision = observer.revision - Int64(world.random.randomBelow(5))
    guard revision > 1 else { return }
    world.compact(at: revision)
    counters.compactions += 1
  }

  /// Ends the faults: starts stopped processes and resumes paused ones.
  func endFaults() {
    isFaultFree = true
    world.endFaults()
    for process in processes {
      process.writesBeforeKill = nil
      process.writesBeforePause = nil
      process.resume(in: self)
      if !process.isRunning { schedule(.start(process: process.number), after: .milliseconds(200)) }
    }
    for node in nodes {
      node.resume(in: self)
      if !node.isAgentRunning { scheduleNodeStart(of: node.number, after: .zero) }
    }
  }
}
