import Base
import Benchmark
import JSON
import Linux

/// Measures the effect of network policies on TCP throughput, and the cluster's CPU cost of a label
/// change.
///
/// Each policy lets the pods of one team communicate with pods labelled `guarded`. All policies are
/// therefore enforced on the node if one of its pods has that label, and none otherwise.
struct PolicyCosts {
  let node: BenchNode

  private static let pods = 1000
  private static let policies = 200
  private static let rounds = 31

  func measure() throws {
    try PolicyCluster.with(node) { cluster in
      _ = try cluster.startPod("client")
      guard let server = IPAddress(try cluster.startPod("server")) else {
        throw BenchError.checkFailed("pod \"server\" has no IP address")
      }
      try addPods(to: cluster)
      let baseline = try (
        peer: baselineCost(of: "pod-0", in: cluster),
        subject: baselineCost(of: "client", in: cluster)
      )
      try addPolicies(to: cluster)
      printLine(
        "policies: \(Self.policies) NetworkPolicies enforced on one node, with \(Self.pods) pods")
      try compareStreams(in: cluster, to: IPEndpoint(server, port: BenchService.targetPort))
      try changeLabels(in: cluster, baseline: baseline)
    }
  }

  /// Returns a team name. The names sort in numeric order.
  private static func team(_ number: Int) -> String { "team-\(1000 + number % policies)" }

  private func addPods(to cluster: PolicyCluster) throws {
    for number in 0..<Self.pods {
      let address = "10.244.\(100 + number / 250).\(1 + number % 250)"
      try cluster.addRemotePod("pod-\(number)", at: address)
      try cluster.label("pod-\(number)", "team", Self.team(number))
    }
  }

  /// Returns the CPU time of all processes for a changed label, in a cluster without policies.
  private func baselineCost(of pod: String, in cluster: PolicyCluster) throws -> Duration {
    let before = try cluster.cpu().all
    for iteration in 0..<node.plan.changes { try cluster.label(pod, "turn", "\(iteration)") }
    return try (cluster.cpu().all - before) / node.plan.changes
  }

  private func addPolicies(to cluster: PolicyCluster) throws {
    let ports: JSONValue = [["port": .number(JSONNumber(Int64(BenchService.targetPort)))]]
    for team in (0..<Self.policies).map(Self.team) {
      let peers: JSONValue = [["podSelector": ["matchLabels": ["team": .string(team)]]]]
      let spec: JSONValue = [
        "podSelector": ["matchLabels": ["guarded": "true"]],
        "ingress": [["from": peers, "ports": ports]], "egress": [["to": peers, "ports": ports]],
      ]
      try cluster.addPolicy(team, spec)
    }
    // Only the last policy allows the stream.
    for pod in ["client", "server"] { try cluster.label(pod, "team", Self.team(Self.policies - 1)) }
  }

  /// Returns once `nft` lists all policies, or none.
  private func setGuarded(_ isGuarded: Bool, in cluster: PolicyCluster) throws {
    for pod in ["client", "server"] { try cluster.label(pod, "guarded", "\(isGuarded)") }
    try node.wait(for: "the NetworkPolicy rules to be added or removed") {
      let lines = try node.run(.nft, "list chains ip").text.split(separator: "\n")
      return lines.count { $0.hasSuffix("/ingress {") } == (isGuarded ? Self.policies : 0)
    }
  }

  /// Alternates between both cases, so that a load spike on the machine affects both.
  private func compareStreams(in cluster: PolicyCluster, to server: IPEndpoint) throws {
    func rate(guarded: Bool) throws -> Double {
      try setGuarded(guarded, in: cluster)
      return try Throughput(node: node, sharesCore: true).rate(to: server)
    }
    let rates = try (0..<Self.rounds).map { _ in
      try (open: rate(guarded: false), guarded: rate(guarded: true))
    }
    let rows = [
      ("without a policy, Gbit/s", rates.map { $0.open / 1e9 }),
      ("both pods isolated, Gbit/s", rates.map { $0.guarded / 1e9 }),
      ("ratio within a round", rates.map { $0.guarded / $0.open }),
    ]
    var table = Table(["iperf3 between pods", "first quartile", "median", "third quartile"])
    for (name, values) in rows {
      table.add([name] + (1...3).map { decimal(values.sorted()[Self.rounds * $0 / 4], 3) })
    }
    table.show()
  }

  private func changeLabels(
    in cluster: PolicyCluster, baseline: (peer: Duration, subject: Duration)
  )
    throws
  {
    var table = Table([
      "label change", "agent, ms CPU", "all processes, ms CPU", "added by policies, ms CPU",
      "API to kernel, ms p50", "p99",
    ])
    let peer = try costs(in: cluster, baseline: baseline.peer) { iteration in
      try cluster.label(
        "pod-\(iteration % Self.pods)", "team", Self.team(iteration + 1 + iteration / Self.pods))
    }
    let subject = try costs(in: cluster, baseline: baseline.subject) {
      try cluster.label("client", "guarded", "\($0 % 2 == 1)")
    }
    table.add(["moves a peer to another policy"] + peer)
    table.add(["moves a pod into or out of all policies"] + subject)
    table.show()
  }

  /// Applies the changes sequentially, each as soon as the kernel has committed the previous one.
  private func costs(in cluster: PolicyCluster, baseline: Duration, of change: (Int) throws -> Void)
    throws -> [String]
  {
    let commits = try CommitWatch(loop: node.loop)
    defer { commits.close() }
    let before = try cluster.cpu()
    let delays = try (0..<node.plan.changes).map { iteration -> Duration in
      let sent = Machine.now()
      try change(iteration)
      guard let committed = try commits.next() else {
        throw BenchError.timedOut("the nftables rules were not updated", log: node.directory)
      }
      return committed - sent
    }.sorted()
    let (after, count) = (try cluster.cpu(), delays.count)
    let (agent, all) = ((after.agent - before.agent) / count, (after.all - before.all) / count)
    let times: [Duration] = [
      agent, all, all - baseline, delays[count / 2], delays[count * 99 / 100],
    ]
    return times.map { decimal(seconds($0) * 1e3) }
  }
}
