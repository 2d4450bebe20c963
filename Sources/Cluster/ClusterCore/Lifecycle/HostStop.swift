import NodeAgentCore

/// Stops a host: first the processes that would restart others, then the pods, then the store.
public struct HostStop: Sendable {
  public let plan: ClusterPlan

  /// Pod supervisors give their processes 10 s between SIGTERM and SIGKILL.
  private static let podGrace = Duration.seconds(20)

  public init(_ plan: ClusterPlan) {
    self.plan = plan
  }

  public var steps: HostStep { [allButStore, store] }

  /// Stops everything except the store, so that a leaving host's member can vote for its removal.
  var allButStore: HostStep {
    let supervisor = HostStep.process(.read([ProcessTable.supervisorName])).then { host in
      host.supervisor.map {
        [.process(.terminate([$0], grace: .seconds(5))), .report("supervisor", "stopped")]
      } ?? []
    }
    // A removed host stops by itself, possibly while the user resets it.
    let lock = HostStep.awaitLock(.stop, within: .seconds(60))
    return [
      lock.ignoringErrors, supervisor, .when(plan.allowsSidecars, removeSidecars()),
      .when(!plan.isStoreOnly, processes),
    ]
  }

  /// Stops the pods and every process except the supervisor and the members.
  private var processes: HostStep {
    .decide { host in
      [
        stop(
          "add-ons", AddOnHostFiles.processNames, grace: HostProcesses.addOnGrace, isOptional: true),
        plan.membership.map {
          [stop("keeper", [HostMembership.hostAgentName]), .network(.releaseAPIAddress($0))]
        } ?? [],
        // The grace period is longer than the time that API servers allow for requests in flight.
        // The controllers stop before the agents, so that they do not treat a silent node as
        // failed.
        .when(
          !plan.hasStaticPods,
          [
            stop("API servers", plan.apiServers.map(\.name), grace: .seconds(15)),
            stop("components", plan.components.map(\.name)),
          ]),
        nodeProcesses(in: host.directory),
      ]
    }
  }

  private func nodeProcesses(in directory: ClusterDirectory) -> HostStep {
    [
      stop("agents", plan.nodes),
      HostStep.process(.readPods(plan.nodes)).then {
        Self.terminate("pods", $0.remainingProcesses, grace: Self.podGrace)
      },
      plan.activeNetwork(in: directory).map { stop("proxies and DNS", $0.daemons.map(\.name)) }
        ?? [],
    ]
  }

  /// Stops the members, and removes what the host's processes have left in the kernel.
  public var store: HostStep {
    .decide { host in
      let pidFiles = host.table(of: plan).rows.flatMap {
        [host.directory.pidFile(of: $0.name), host.directory.predecessorPIDFile(of: $0.name)]
      }
      let network: HostStep = [
        .network(.removeTestPods), .network(.removePodRoutes(plan)), .network(.remove(plan)),
        .report("network", "removed all network namespaces, links, routes and rules"),
      ]
      return [
        .when(
          !plan.members.isEmpty, stop("members", plan.members.map(\.name), grace: .seconds(10))),
        .file(.remove(pidFiles)), .when(!plan.isStoreOnly, releaseNodes),
        .when(plan.network.isOn, network),
        HostStep.network(.removeFirewallRules).withContext(
          "cannot remove the cluster's rules from the host firewall",
          advice: "fix the error, then run 'keelson down' again to finish the cleanup"),
        .file(.unlock(.stop)),
      ]
    }
  }

  /// Stops the pods of a host that gives up the node role. Its node components must have exited.
  public var node: HostStep { [releaseNodes, .when(plan.network.isOn, .network(.remove(plan)))] }

  /// Looks for pod supervisors again. One that started just before its agent stopped may have been
  /// missed, because it did not hold its lock yet.
  private var releaseNodes: HostStep {
    [
      HostStep.process(.readPods(plan.nodes)).then {
        .process(.terminate($0.remainingProcesses, grace: Self.podGrace))
      },
      .process(.releaseNodes(plan.nodes)),
      .report("host", "removed all pod processes, mounts, links and cgroups"),
    ]
  }

  private func stop(
    _ label: String, _ names: [String], grace: Duration = .seconds(5), isOptional: Bool = false
  ) -> HostStep {
    let observe: HostStep = [.process(.read(names)), .process(.readPredecessors(names))]
    return observe.then { host in
      let targets = host.running(names) + host.remainingProcesses
      return .when(!isOptional || !targets.isEmpty, Self.terminate(label, targets, grace: grace))
    }
  }

  private static func terminate(_ label: String, _ targets: [HostProcess], grace: Duration)
    -> HostStep
  {
    HostStep.process(.terminate(targets, grace: grace)).then {
      .report(
        label,
        "\(targets.count) stopped" + ($0.killedCount == 0 ? "" : ", \($0.killedCount) with SIGKILL")
      )
    }
  }

  // MARK: - Sidecars

  /// Stops the node's sidecars, the API server and the pods, and removes the network.
  ///
  /// A controller manager or scheduler keeps running. Its PID file is kept for the store's next
  /// start, unless `becomesCluster` is set, because a full cluster starts its own.
  func removeSidecars(becomesCluster: Bool = false) -> HostStep {
    let names = ClusterComponent.Role.allCases.map(\.rawValue)
    let observe: HostStep = [.process(.read(names)), .process(.findSidecars(plan))]
    return observe.then { host in
      let pidFiles = names.filter { becomesCluster || host.processes[$0] == nil }.map(
        host.directory.pidFile)
      var teardown: HostStep = []
      if var sidecars = host.sidecars, !sidecars.nodes.isEmpty {
        sidecars.members = []
        let stop = HostStop(sidecars)
        let nodeFiles =
          (sidecars.nodes + (sidecars.activeNetwork(in: host.directory)?.daemons.map(\.name) ?? []))
          .map(host.directory.pidFile)
        teardown =
          plan.isStoreOnly
          ? [stop.processes, stop.store]
          : [
            stop.nodeProcesses(in: host.directory), .network(.removeTestPods), stop.node,
            .file(.remove(nodeFiles)),
          ]
      }
      return [
        .file(.remove(pidFiles)), teardown, .file(.remove([host.directory.sidecarsFile])),
        .file(.readAll),
      ]
    }
  }

  // MARK: - Pods

  /// The default grace period. It is short enough that all pods, including critical ones, stop
  /// within the timeout of the systemd unit.
  public static let gracePeriodDefault = "5m"

  /// Stops the pods while all components still run. The node agents remove them from the Services,
  /// run their hooks and stop their containers.
  public func pods(gracePeriod: Duration, responseTimeout: Duration) -> HostStep {
    guard gracePeriod > .zero else { return [] }
    let seconds = min(
      Int(gracePeriod.components.seconds), EvictionTerminationSettings.graceSecondsLimit)
    let observe: HostStep = [
      .file(.readAll), .process(.read(plan.nodes)), .process(.readPods(plan.nodes)),
    ]
    return observe.then { host in
      // In a multi-host cluster, include a node without pods, so that it stops accepting new ones.
      let nodes = plan.nodes.filter { host.processes[$0] != nil }
      guard !nodes.isEmpty, plan.membership != nil || !host.remainingProcesses.isEmpty else {
        return []
      }
      let drains = plan.otherHosts(in: host.files.history).contains { $0.roles.contains(.node) }
      let steps: HostStep = [
        .process(.requestPodShutdown(nodes, graceSeconds: seconds, drains: drains)),
        .forEach(nodes) { Self.awaitPodShutdown(of: $0, responseTimeout: responseTimeout) },
        .report("containers", "stopped gracefully"),
      ]
      return steps.recovering {
        .warn("stopping the pods without their hooks and grace periods: \($0.messageWithoutAdvice)")
      }
    }
  }

  private static func awaitPodShutdown(of node: String, responseTimeout: Duration) -> HostStep {
    let read = HostStep.process(.readPodShutdown(node: node))
    return read.then { host in
      guard let request = host.podShutdown?.request else { return [] }
      func wait(for goal: [NodeShutdownRequest.Progress], within limit: Duration, _ failure: String)
        -> HostStep
      {
        read.repeating(within: limit) {
          $0.podShutdown?.request != request || $0.podShutdown?.progress.map(goal.contains) == true
            ? nil : failure
        } orElse: {
          throw CommandError($0)
        }
      }
      return [
        wait(
          for: [.stopping, .stopped, .reported], within: responseTimeout,
          "the node agent is not responding"),
        wait(for: [.stopped, .reported], within: request.timeMax, "timed out"),
        // The store may have no quorum.
        wait(for: [.reported], within: .seconds(request.drains ? 2 : 1), "").ignoringErrors,
      ]
    }
  }
}
