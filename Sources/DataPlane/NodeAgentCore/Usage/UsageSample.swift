public import Base

/// The kernel's counters for a node and its running containers at one moment.
public struct UsageSample: Equatable, Sendable {
  public var moment: ClockReading
  public var node: Counters
  public var containers: [RunningContainer: Counters]

  public struct Counters: Equatable, Sendable {
    public var cpuTime: Duration
    /// The memory usage minus the inactive page cache.
    public var workingSetBytes: Int64

    public init(cpuTime: Duration, workingSetBytes: Int64) {
      self.cpuTime = cpuTime
      self.workingSetBytes = workingSetBytes
    }
  }

  public init(at moment: ClockReading, node: Counters, containers: [RunningContainer: Counters]) {
    self.moment = moment
    self.node = node
    self.containers = containers
  }
}

/// One running attempt of a container.
public struct RunningContainer: Hashable, Sendable {
  /// The pod's UID.
  public let pod: String
  public let name: String
  public let run: RunningProcess
  public let runtime: RuntimeClass

  public init(pod: String, name: String, run: RunningProcess, runtime: RuntimeClass) {
    self.pod = pod
    self.name = name
    self.run = run
    self.runtime = runtime
  }
}

extension AgentCore {
  /// The running containers on the node, sorted by pod UID.
  public var runningContainers: [RunningContainer] {
    podUIDs.flatMap { uid in
      (pods[uid]?.observedState?.containers ?? []).compactMap { container in
        container.running.map {
          RunningContainer(
            pod: uid, name: container.name, run: $0,
            runtime: container.runtimeID.isEmpty ? .process : .containers)
        }
      }
    }
  }
}
