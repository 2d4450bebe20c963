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
  private var sites: [Site] = []
  private var hasStarted = false
  private var isOutdated = true
  private var lastError: String?

  /// The tests of one network namespace.
  private final class Site {
    var round: NetworkTestRound
    lazy var checks = NetworkChecks(node: round.node)
    var pods: NetworkCheckPods?
    var listener: TCPListener?
    var ingressPorts: [UInt16] = []

    init(_ round: NetworkTestRound) { self.round = round }

    deinit { listener?.close() }
  }

  init(directory: ClusterDirectory, loop: EventLoop, logger: Logger) {
    (self.directory, self.loop, self.logger) = (directory, loop, logger)
  }

  /// Tests every network namespace, and passes on the time until the next round. The first call
  /// only creates the test pods, because a host that joins soon after `init` needs them.
  func runRound(then done: @escaping (Duration?) -> Void) {
    guard Machine.userID == 0 else { return done(nil) }
    let isFirst = !exchange(&hasStarted, with: true)
    if isFirst, (try? ClusterPlan.read(directory))?.membership == nil { return done(.seconds(10)) }
    do { if isOutdated { try reloadSites() } } catch { logIfChanged(error) }
    guard isFirst else { return test(sites[...], then: done) }
    for site in sites { createPods(of: site) }
    done(.seconds(10))
  }

  /// Causes the plan and the hosts to be read again before the next round.
  func markConfigurationStale() { isOutdated = true }

  private func reloadSites() throws {
    sites = try NetworkTestRound.makeRounds(of: .readExisting(in: directory), in: directory).map {
      round in
      let site = sites.first { $0.round.agentCommand == round.agentCommand } ?? Site(round)
      site.round = round
      return site
    }
    if !sites.isEmpty, worker == nil { worker = try WorkerPool(threads: 1) }
    isOutdated = false
  }

  /// Tests the network namespaces one at a time, and then publishes the problems.
  private func test(_ remaining: ArraySlice<Site>, then done: @escaping (Duration?) -> Void) {
    guard let site = remaining.first, let worker else {
      let problems = sites.flatMap { $0.checks.problems(at: loop.now, peerFix: $0.round.peerFix) }
      ProcessProblemsFile.set(problems, of: "network")
      return done(sites.map(\.checks.interval).min() ?? .seconds(10))
    }
    let round = site.round
    if (try? round.site.enter { site.pods?.isIntact }) != true { createPods(of: site) }
    guard let pods = site.pods else {
      site.checks.record([.podToPod: lastError ?? "cannot create a test pod"], at: loop.now)
      return test(remaining.dropFirst(), then: done)
    }
    let peers = site.checks.peersToTest(among: Array(round.peers.keys))
    loop.runInBackground(to: worker) {
      try? round.site.enter { round.run(from: pods, peers: peers) }
    } completion: { [self] (outcome: NetworkTestRound.Outcome?) in
      site.checks.record(outcome?.results ?? [:], at: loop.now)
      site.ingressPorts = outcome?.ingressPorts ?? []
      test(remaining.dropFirst(), then: done)
    }
  }

  private func createPods(of site: Site) {
    site.listener.take()?.close()
    site.pods = nil
    do {
      let pods = try site.round.site.enter {
        try NetworkCheckPods(site.round.settings, directory: directory.run)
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
