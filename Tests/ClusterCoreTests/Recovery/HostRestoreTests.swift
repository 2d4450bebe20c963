import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `Restoring a backup` {
  private let scenario: RestoreScenario
  private var cluster: TestCluster { scenario.cluster }

  init() throws { scenario = try RestoreScenario(.pair) }

  private func steps(_ planned: [RestoreStep]) throws -> HostStep {
    HostRestore(to: try cluster.plan(), hosts: nil, oldHosts: []).steps(
      planned, from: try #require(cluster.world.backup).manifest)
  }

  private var stagedRevisions: [Int64?] {
    cluster.effects.flatMap { effect -> [Int64?] in
      if case .data(.stageRestoredStore(let revision)) = effect { [revision] } else { [] }
    }
  }

  /// The machines are the last bytes of their addresses. Each responds only to the last probe.
  @Test(
    arguments: [
      ([], nil), ([200], "API virtual IP"), ([210], nil), ([1], nil),
      ([1, 210], "load balancer IP"),
    ] as [([UInt32], String?)])
  func `a new host refuses the addresses that the old cluster still uses`(
    machines: [UInt32], problem: String?
  ) throws {
    var plan = try cluster.plan()
    let own = try plan.requireMembership().host
    let network = IPv4Range(own.address, prefixLength: 24)
    plan.membership = HostMembership(host: own, hostNetwork: network)
    func address(_ last: UInt32) -> IPv4Address { IPv4Address(bits: network.first.bits + last) }
    let old = Host(name: "old", address: address(1), roles: own.roles)
    plan.membership?.apiAddress = address(200)
    plan.controllerFlags[ClusterPlan.addressPoolFlag] = "\(address(210))/32"
    var probes = 0
    cluster.script = { effect, state in
      guard case .network(.probeAddresses(let addresses, _)) = effect else { return false }
      probes += 1
      if probes == 8 { state.network.usedAddresses = addresses.intersection(machines.map(address)) }
      return true
    }
    let check = try HostRestore(to: plan, hosts: nil, oldHosts: [old]).checkAddresses(
      isForced: false)
    guard let problem else { return _ = try cluster.run(check) }
    let rejection = #expect(throws: RestoreRejection.self) { try cluster.run(check) }
    #expect(rejection?.message.contains(problem) == true)
  }

  @Test func `a new host becomes the only server, and the worker node stays registered`() throws {
    let old = try #require(cluster.world.hosts[0].record)
    let host = try scenario.replaceServers()
    #expect(cluster.output.contains("removed the old hosts h0"))
    #expect(scenario.hostNames == ["h1", "h2"] && scenario.value(on: host) == 1)
    #expect(cluster.store.voters.map(\.name) == ["h2-store"])
    #expect(cluster[object: ObjectKey(.node, name: "h0")] == nil)
    let files = cluster.world.hosts[host].files
    #expect(
      files.history.removed == [old.uid] && files.preRestoreServers.addresses == [old.address])
    #expect(!files.isRestoring)
  }

  @Test func `a restore in place rolls back only the store`() throws {
    var plan = try cluster.plan()
    plan.nodeSettings.agentFlags = ["--max-pods=5"]
    try cluster.run(.save(plan))
    let before = cluster.world
    try cluster.run(scenario.restore(on: 0))
    cluster.runAgents(for: .seconds(4))
    #expect(scenario.value(on: 0) == 1 && scenario.value(on: 1) == 1)
    #expect(try cluster.plan().nodeSettings == plan.nodeSettings)
    #expect(cluster.world.hosts[0].record?.uid == before.hosts[0].record?.uid)
    #expect(PreparedHosts.restarted(on: 1, in: cluster, since: before).isEmpty)
  }

  @Test func `no other host can reach the store while it has the backup's host list`() throws {
    var observations: [Bool] = []
    cluster.script = { [unowned cluster] _, _ in
      let world = cluster.world
      if world.stores.count == 2, world.hosts[2].processes["h2-store"] != nil,
        world.stores[1].records.hostList["h0"] != nil
      {
        observations.append(
          world.canConnectToMember(1, 2) || world.hosts[2].processes.count > 2
            || world.hosts[2].memberFlag("--listen-node-urls")?.contains("10.0.0.3") == true)
      }
      return false
    }
    try scenario.replaceServers()
    #expect(Set(observations) == [false])
    #expect(cluster.world.canConnectToMember(1, 2))
  }

  @Test func `data is replaced only while the journal exists and no process runs`() throws {
    var installed: [String] = []
    cluster.script = { [unowned cluster] effect, _ in
      guard effect.name.hasPrefix("data.installRestored") else { return false }
      let host = cluster.world.hosts[0]
      #expect(host.files.journal?.isInstalled == false && host.processes.isEmpty)
      installed.append(effect.name)
      return false
    }
    try cluster.run(scenario.restore(on: 0))
    #expect(installed.count == 3)
  }

  @Test func `the cluster keeps running if the new store cannot be built`() throws {
    let (step, before) = (try scenario.restore(on: 0), cluster.world)
    cluster.world.hosts[0].isDiskFull = true
    #expect(cluster.failure(of: step).contains("no space"))
    #expect(PreparedHosts.restarted(on: 0, in: cluster, since: before).isEmpty)
    #expect(!cluster.world.hosts[0].files.isRestoring && scenario.value(on: 0) == 2)
  }

  @Test func `the question names the directory and the time of the backup`() throws {
    cluster.script = { effect, _ in
      if case .data(.confirm(_, let effect)) = effect { throw CommandError(effect) }
      return false
    }
    let question = try cluster.failure(of: steps([.confirm, .prepareStore, .stopCluster]))
    let created = try #require(cluster.world.backup).manifest.created
    #expect(question.contains("/k since \(created.rfc3339)") && stagedRevisions.isEmpty)
  }

  @Test func `the new store continues above the running member, and is built without one too`()
    throws
  {
    let revision = cluster.store.revision
    try cluster.run(steps([.prepareStore, .stopCluster, .prepareStore]))
    #expect(stagedRevisions == [revision, nil])
  }

  @Test(arguments: [true, false])
  func `the backup schedule learns whether the host is new`(isNewHost: Bool) throws {
    if isNewHost { try scenario.replaceServers() } else { try cluster.run(scenario.restore(on: 0)) }
    let flags = cluster.effects.compactMap {
      if case .data(.resumeBackups(let isNew)) = $0 { isNew } else { nil }
    }
    #expect(flags == [isNewHost])
  }

  @Test func `only the pods of Nodes that no longer exist are deleted, without a grace period`()
    throws
  {
    var store = try #require(cluster.world.backup).store
    for (name, node) in [("lost", "h0"), ("running", "h1"), ("pending", "")] {
      store.set(
        StoreKey.object(ObjectKey(.pod, namespace: "default", name: name)).bytes,
        to: [
          "apiVersion": "v1", "kind": "Pod", "spec": ["nodeName": .string(node)],
          "metadata": ["name": .string(name), "namespace": "default", "uid": .string(name)],
        ])
    }
    cluster.world.backup = cluster.world.backup.map {
      SimulatedBackup(manifest: $0.manifest, disk: $0.disk, store: store)
    }
    var deleted: [String: Int64?] = [:]
    cluster.script = { effect, state in
      guard case .store(.writeObjects(let step)) = effect,
        case .delete(let pod, let options)? = step.intents.first
      else { return false }
      (deleted[pod.meta.name], state.store.hasCommitted) = (options.gracePeriodSeconds, true)
      return true
    }
    try scenario.replaceServers()
    #expect(deleted == ["lost": 0])
  }

  // MARK: - Changes after the backup

  @Test func `a host that was removed after the backup stays removed`() throws {
    cluster.powerOff(1)
    try cluster.run(HostRemoval(cluster.plan()).remove("h1"))
    cluster.runAgents()
    try cluster.run(scenario.restore(on: 0))
    #expect(scenario.hostNames == ["h0"] && cluster[object: ObjectKey(.node, name: "h1")] == nil)
  }

  @Test func `a node that joined after the backup registers again with its pod range`() throws {
    let host = cluster.addHost()
    try cluster.run(cluster.join(host, as: .node), on: host)
    cluster.runAgents()
    let record = try #require(cluster.store.records.hostList["h2"])
    try cluster.run(scenario.restore(on: 0))
    cluster.runAgents(for: .seconds(12))
    let registered = cluster.store.records.hostList["h2"]
    #expect(registered?.uid == record.uid && registered?.podRangeIndex == record.podRangeIndex)
  }

  @Test func `a host of the cluster keeps the CAs that were rotated after the backup`() throws {
    for _ in 1...3 { try cluster.run(HostCertificates(cluster.plan()).rotate([.common])) }
    cluster.runAgents(for: .seconds(4))
    let rotated = try #require(cluster.store.records.authorities)
    try cluster.run(scenario.restore(on: 0))
    #expect(cluster.output.contains("kept this host's CAs"))
    let restored = try #require(cluster.store.records.authorities)
    #expect(restored.trusted == rotated.trusted && restored.generation > rotated.generation)
    #expect(scenario.value(on: 1) == 1)
  }

  // MARK: - Interruptions

  @Test(arguments: [true, false])
  func `a restore that is killed blocks a start, and can be repeated`(
    isNewHost: Bool
  ) throws {
    cluster.powerOff(1)
    if isNewHost { cluster.powerOff(0) }
    let host = isNewHost ? cluster.addHost() : 0
    let start = PreparedHosts { cluster }
    let complete = RestoreScenario(resuming: try start.start())
    try complete.cluster.run(complete.restore(on: host), on: host)
    let points = PreparedHosts.killPoints(in: complete.cluster)
    #expect(points.count > 10)
    for limit in stride(from: 0, to: points.count, by: 4).map({ points[$0] }) {
      let scenario = RestoreScenario(resuming: try start.start())
      let cluster = scenario.cluster
      _ = try? cluster.run(scenario.restore(on: host), on: host, killedAfter: limit)
      if cluster.world.hosts[host].files.isRestoring {
        #expect(cluster.failure(of: HostStart().steps, on: host).contains("'keelson restore FILE'"))
      }
      try cluster.run(scenario.restore(on: host), on: host)
      let files = cluster.world.hosts[host].files
      #expect(scenario.value(on: host) == 1 && !files.isRestoring, "killed after \(limit) effects")
      #expect(scenario.hostNames == (isNewHost ? ["h1", "h2"] : ["h0", "h1"]), "\(limit)")
      #expect(files.preRestoreServers.addresses.count == (isNewHost ? 1 : 0), "\(limit)")
      #expect(cluster.world.violation == nil)
    }
  }

  @Test func `a restore whose start has failed keeps the later writes when it is repeated`() throws
  {
    cluster.script = { effect, _ in
      if case .data(.resumeBackups) = effect { throw CommandError("interrupted") }
      return false
    }
    _ = try cluster.failure(of: scenario.restore(on: 0))
    (cluster.script, cluster.store.userValue) = ({ _, _ in false }, 3)
    try cluster.run(scenario.restore(on: 0))
    #expect(scenario.value(on: 0) == 3 && !cluster.world.hosts[0].files.isRestoring)
  }
}

@Suite struct `The volumes of a backup` {
  private func volume(_ name: String, node: String = "n1", bytes: Int64 = 1) -> VolumeIndex.Volume?
  {
    .init(name: name, node: node, claim: "shop/db", capacityBytes: bytes, unlimitedReason: "tmpfs")
  }

  @Test(arguments: ["", ".", "..", "../a", "a/b", "/a", "-rf", "A", "a b", "a\n", "é"])
  func `a name that is not safe as a file name invalidates the index`(name: String) throws {
    #expect(volume(name) == nil && volume("pv", node: name) == nil)
    let entry: JSONValue = [
      "name": .string(name), "node": "n1", "claim": "shop/db", "capacityBytes": 1, "part": 0,
    ]
    #expect(VolumeIndex(["volumes": [entry]]) == nil)
  }

  @Test(arguments: [(1, 0, true), (0, 0, false), (-1, 0, false), (1, -1, false)])
  func `a volume needs a size and a part, and the other fields are optional`(
    bytes: Int64, part: Int64, isValid: Bool
  ) {
    let entry: JSONValue = [
      "name": "pv-1.a", "node": "n1", "claim": "shop/db", "capacityBytes": bytes.json,
      "part": part.json,
    ]
    #expect((VolumeIndex(["volumes": [entry]]) != nil) == isValid)
  }

  @Test func `an index is read back as it was written`() throws {
    var index = VolumeIndex()
    index.volumes = try [#require(volume("pv-1")), #require(volume("pv-2", bytes: .max))]
    (index.volumes[1].part, index.volumes[1].isReleased) = (3, true)
    (index.omittedClaims, index.failures) = (["shop/cache"], ["pv-3": "the node is down"])
    #expect(VolumeIndex(Bytes(index.json.text()).json) == index)
  }

  @Test func `the summary of omitted volumes is bounded and printable, but counts all of them`()
    throws
  {
    let failure = "\u{1B}[2J" + String(repeating: "x", count: 10_000)
    let omitted = try #require(
      OmittedVolumes(claims: (1...5000).map { "shop/db-\($0)" }, failure: failure))
    #expect(omitted.json.text().utf8.count < 1000 && OmittedVolumes(omitted.json) == omitted)
    let message = omitted.message(about: "the backup")
    #expect(message.contains("5000 PVCs") && message.contains("shop/db-10, and 4990 more"))
    #expect(!message.contains("\u{1B}"))
  }

  @Test func `the advice to fix an error appears only if a copy has failed`() throws {
    #expect(OmittedVolumes(claims: [], failure: "timed out") == nil)
    let external = try #require(OmittedVolumes(claims: ["shop/db"]))
    let failed = try #require(OmittedVolumes(claims: ["shop/db"], failure: "timed out"))
    #expect(external.message(about: "it").contains("only volumes that it provisioned"))
    #expect(failed.message(about: "it").hasSuffix("1 PVC (shop/db): timed out"))
    #expect([external, failed].map { $0.fix.contains("--volumes-only") } == [false, true])
  }
}
