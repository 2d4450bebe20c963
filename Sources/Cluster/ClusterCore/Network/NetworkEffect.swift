public import Base
public import NodeAgentCore

public enum NetworkEffect: Sendable {
  /// Sets `network.addresses`, and `network.sourceAddress` for `peer` or else the default route.
  case readAddresses(peer: IPv4Address?)
  /// Sets `network.membership` to the host with the subnets of its addresses.
  case detectMembership(Host, ClusterPlan)
  /// Sets `network.usedPorts` among the given ones, and `network.sparePorts` if any is used.
  case probePorts([UInt16])
  /// Sets `network.exists`, `network.isBridgeTaken` and `network.containerProblem`.
  case inspect(ClusterPlan)
  /// Sets `network.overlap`.
  case findOverlap(ClusterPlan)
  /// Throws if the kernel or the installed programs do not support the plan's proxy settings.
  case checkSupport(ClusterPlan)
  /// Throws if this host cannot run its roles. `peers` are hosts of the cluster.
  case preflight(ClusterPlan, peers: [IPv4Address], changing: ClusterPlan?)
  /// Sends one ARP probe for each address from the link of `from`, and waits briefly for replies.
  /// Adds to `network.usedAddresses`.
  case probeAddresses(Set<IPv4Address>, from: IPv4Address)
  /// Throws if a machine accepts or refuses connections to the API virtual IP.
  case checkAPIPortUnused(HostMembership)
  case create(ClusterPlan)
  case remove(ClusterPlan)
  /// Throws unless one connection of `network.podTest` works.
  case probePodNetwork(Int)
  /// Removes the pods of `network.podTest`.
  case endPodTest
  /// Removes the supervisor's test pods, and those of an interrupted test.
  case removeTestPods
  case updatePodRoutes(ClusterPlan)
  case removePodRoutes(ClusterPlan)
  case releaseAPIAddress(HostMembership)
  case updateFirewall(ClusterPlan, isQuiet: Bool = false)
  case removeFirewallRules
}

extension HostState {
  public struct Network: Sendable {
    public var addresses: [IPv4Address] = []
    /// Nil if there is no route.
    public var sourceAddress: IPv4Address?
    public var membership: HostMembership?
    public var usedAddresses: Set<IPv4Address> = []
    public var usedPorts: Set<UInt16> = []
    /// Free ports, each of which is followed by two more free ports.
    public var sparePorts: [UInt16] = []
    /// Whether any part of the plan's network exists in the kernel.
    public var exists = false
    /// Whether another cluster on this host has the bridge.
    public var isBridgeTaken = false
    /// Why containers cannot start, if they cannot.
    public var containerProblem: String?
    /// The runtime of the first node's agent, if one has run without `keelson up`.
    public var firstNodeRuntime = RuntimeClass.containers
    public var overlap: String?
    /// The number of connections to test, and the result if all work. Nil without a pod network.
    public var podTest: (probeCount: Int, summary: String)?
  }
}

extension CommandError {
  public static func apiAddressInUse(_ address: IPv4Address) -> CommandError {
    CommandError(
      "the address \(address) is already in use", advice: "set --api-address to an unused address")
  }
}

extension HostStep {
  /// Sets `network.usedAddresses` to the addresses that other machines on the link have. It probes
  /// for two seconds, which is longer than an address takes to move between hosts.
  static func findUsed(among addresses: Set<IPv4Address>, onLinkOf host: Host) -> HostStep {
    let probe = HostStep.network(.probeAddresses(addresses, from: host.address))
    return [
      .update { $0.network.usedAddresses = [] },
      .forEach(0..<8) { _ in .decide { .when($0.network.usedAddresses != addresses, probe) } },
    ]
  }

  /// Tests the pod network with real packets, and sets `network.podTest`. Throws if a connection
  /// still fails after `timeout`.
  public static func testPodNetwork(
    of plan: ClusterPlan, includesOtherHosts: Bool, timeout: Duration
  ) -> HostStep {
    HostStep.peer(.testPodNetwork(plan, includesOtherHosts: includesOtherHosts)).then { host in
      .forEach(0..<(host.network.podTest?.probeCount ?? 0)) { index in
        .decide { probePodNetwork(index, attempt: 1, until: $0.clock.instant + timeout) }
      }
    }.finally(.network(.endPodTest))
  }

  /// Repeats a failing probe, because the proxies may not have the newest routes and endpoints yet.
  /// It gets three attempts, however slow the host is.
  private static func probePodNetwork(_ index: Int, attempt: Int, until deadline: Instant)
    -> HostStep
  {
    HostStep.network(.probePodNetwork(index)).recovering { error in
      .decide { host in
        guard attempt < 3 || host.clock.instant < deadline else { throw error }
        let retry = probePodNetwork(index, attempt: attempt + 1, until: deadline)
        return [.sleep(.milliseconds(min(25 * attempt, 500))), retry]
      }
    }
  }
}
