import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore
import NodeNetwork

/// The cluster supervisor's periodic test of the pod network. It performs the rounds of
/// `NetworkChecks` for each node of this host, and responds to the tests of other nodes.
final class NetworkMonitor {
  private let directory: ClusterDirectory
  private let loop: EventLoop
  private let logger: Logger
  private var worker: WorkerPool?
  private var namespaceStates: [String: NetworkNamespaceState] = [:]
  private var hasStarted = false
  private var isOutdated = true
  private var lastError: String?

  private final class NetworkNamespaceState {
    var round: NetworkTestRound
    var checks: NetworkChecks
    var pods: NetworkCheckPods?
    var listener: TCPListener?
    var ingressPorts: [UInt16] = []

    init(_ round: NetworkTestRound) {
      (self.round, checks) = (round, NetworkChecks(node: round.node))
    }

    deinit { listener?.close() }
  }

  init(directory: ClusterDirectory, loop: EventLoop, logger: Logger) {
    (self.directory, self.loop, self.logger) = (directory, loop, logger)
  }

  /// Tests every network namespace, and passes on the time until the next round. The first call
  /// only creates the test pods, because a host that joins soon after `init` needs them.
  func runRound(then done: @escaping (Duration?) -> Void) {
    guard Machine.userID == 0 else { return done(nil) }
    guard !exchange(&hasStarted, with: true) else {
      reloadNamespacesIfOutdated()
      return testNetworkNamespaces(namespaceStates.keys.sorted()[...], done)
    }
    if (try? ClusterPlan.read(directory))?.membership != nil {
      reloadNamespacesIfOutdated()
      for site in namespaceStates.values { createPods(of: site) }
    }
    done(.seconds(10))
  }

  /// Causes the plan and the hosts to be read again before the next round.
  func markConfigurationStale() { isOutdated = true }

  private func reloadNamespacesIfOutdated() {
    guard exchange(&isOutdated, with: false) else { return }
    do {
      let rounds = try NetworkTestRound.makeRounds(of: .readExisting(in: directory), in: directory)
      namespaceStates = namespaceStates.filter { name, site in
        rounds.contains { $0.node == name && $0.agentCommand == site.round.agentCommand }
      }
      for round in rounds {
        namespaceStates[round.node] = namespaceStates[round.node] ?? NetworkNamespaceState(round)
        namespaceStates[round.node]?.round = round
      }
      if !rounds.isEmpty, worker == nil { worker = try WorkerPool(threads: 1) }
    } catch {
      isOutdated = true
      logIfChanged(error)
    }
  }

  /// Tests the network namespaces one at a time, and then publishes the problems.
  private func testNetworkNamespaces(
    _ names: ArraySlice<String>, _ done: @escaping (Duration?) -> Void
  ) {
    guard let site = names.first.flatMap({ namespaceStates[$0] }), let worker else {
      let problems = namespaceStates.sorted { $0.key < $1.key }.flatMap {
        $1.checks.problems(at: loop.now, peerFix: $1.round.peerFix)
      }
      ProcessProblemsFile.set(problems, of: "network")
      return done(namespaceStates.values.map(\.checks.interval).min() ?? .seconds(10))
    }
    let round = site.round
    if (try? round.withNodeNamespace { site.pods?.isIntact }) != true { createPods(of: site) }
    guard let pods = site.pods else {
      site.checks.record([.podToPod: lastError ?? "cannot create a test pod"], at: loop.now)
      return testNetworkNamespaces(names.dropFirst(), done)
    }
    let peers = site.checks.peersToTest(among: Array(round.peers.keys))
    loop.runInBackground(to: worker) {
      try? round.withNodeNamespace { round.run(from: pods, peers: peers) }
    } completion: { [weak self] (outcome: NetworkTestRound.Outcome?) in
      guard let self else { return }
      site.checks.record(outcome?.results ?? [:], at: loop.now)
      site.ingressPorts = outcome?.ingressPorts ?? []
      testNetworkNamespaces(names.dropFirst(), done)
    }
  }

  private func createPods(of site: NetworkNamespaceState) {
    site.listener.take()?.close()
    site.pods = nil
    do {
      let round = site.round
      let pods = try round.withNodeNamespace {
        try NetworkCheckPods(round.settings, directory: directory.run)
      }
      site.listener = try TCPListener(pods.listen(), at: .anyV4, loop: loop) {
        [unowned site] client, _ in
        NetworkCheckPods.respond(on: client, ingressPorts: site.ingressPorts)
      }
      (site.pods, lastError) = (pods, nil)
    } catch {
      logIfChanged(error)
    }
  }

  private func logIfChanged(_ error: any Error) {
    guard exchange(&lastError, with: "\(error)") != "\(error)" else { return }
    logger.warn("failed to test the pod network", ["error": "\(error)"])
  }
}
