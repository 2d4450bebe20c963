import Base
import EtcdAPI
import JSON
import NodeNetworkCore
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `The settings command in a multi-host cluster` {
  private static let maxPods = ["agent-flag.max-pods": "--max-pods=200"]

  private func command(_ changes: [String: String], in cluster: TestCluster, waits: Bool = true)
    throws -> HostStep
  {
    var update = try SettingsUpdate(cluster.plan())
    (update.changes, update.waits) = (changes, waits)
    return update.apply
  }

  private func stored(in cluster: TestCluster) throws -> ClusterSettings? {
    try cluster.run(.withStore(of: cluster.plan(), HostSettings.read)).settings
  }

  /// Returns the words after the first one in the line of the output that starts with `name`.
  private func row(_ name: String, in cluster: TestCluster) -> String? {
    cluster.output.split(byte: "\n").map { $0.split(whereSeparator: \.isWhitespace) }
      .last { $0.first == name[...] }?.dropFirst().joined(separator: " ")
  }

  @Test func `a worker node refuses the command, and names the control plane hosts`() throws {
    let plan = try PreparedHosts.four.start().plan(3)
    let error = #expect(throws: CommandError.self) { try SettingsUpdate(plan) }
    #expect(error?.advice.hasSuffix("h0, h1, h2") == true)
  }

  @Test func `the command ends when every host runs with the new flag`() throws {
    let cluster = try PreparedHosts.four.start()
    try cluster.run(command(Self.maxPods, in: cluster))
    for host in cluster.world.hosts {
      #expect(host.processes[host.name]?.identity.arguments.contains("--max-pods=200") == true)
      #expect(row(host.name, in: cluster) == "Applied -")
      let notices = cluster.output.split(byte: "\n").count {
        $0 == "\(host.name) has applied the settings"
      }
      #expect(notices == 1)
    }
    #expect(row("agent-flag.max-pods", in: cluster) == "200")
    #expect(cluster.store.records.settingsLockHolder == nil)
  }

  @Test func `a host that is off is pending, and applies the settings when it starts`() throws {
    let cluster = try PreparedHosts.pair.start()
    cluster.powerOff(1)
    try cluster.run(command(Self.maxPods, in: cluster))
    #expect(row("h1", in: cluster)?.hasPrefix("Pending") == true)
    cluster.powerOn(1)
    #expect(try cluster.plan(1).nodeSettings.agentFlags == ["--max-pods=200"])
  }

  @Test func `a flag that a host was given stays, and is listed as its own`() throws {
    let cluster = try PreparedHosts.pair.start()
    var own = try cluster.plan(1)
    own.nodeSettings.agentFlags = ["--max-pods=5"]
    try cluster.run(.save(own), on: 1)
    try cluster.run(command(Self.maxPods, in: cluster))
    #expect(row("h1", in: cluster) == "Applied keeps its own agent-flag.max-pods")
    #expect(try cluster.plan(1).nodeSettings.agentFlags == ["--max-pods=5"])

    own.nodeSettings.agentFlags = []
    try cluster.run(.save(own), on: 1)
    cluster.runAgents(for: .seconds(16))
    #expect(try cluster.plan(1).nodeSettings.agentFlags == ["--max-pods=200"])
  }

  @Test func `a value that all hosts share with the control plane host is not an override`() throws
  {
    let cluster = try PreparedHosts.pair.start()
    for host in 0...1 {
      var plan = try cluster.plan(host)
      plan.nodeSettings.agentFlags = ["--max-pods=5"]
      try cluster.run(.save(plan), on: host)
    }
    try cluster.run(command(["agent-flag.max-pods": ""], in: cluster))
    #expect(try (0...1).allSatisfy { try cluster.plan($0).nodeSettings.agentFlags.isEmpty })
    #expect(row("agent-flag.max-pods", in: cluster) == nil)
  }

  @Test func `a joining host starts its components with the settings`() throws {
    let cluster = try PreparedHosts.pair.start()
    try cluster.run(command(Self.maxPods, in: cluster))
    let host = cluster.addHost()
    try cluster.run(cluster.join(host, as: .node), on: host)
    let joined = cluster.world
    #expect(
      joined.hosts[host].processes["h2"]?.identity.arguments.contains("--max-pods=200") == true)
    cluster.runAgents(for: .seconds(4))
    #expect(PreparedHosts.restarted(on: host, in: cluster, since: joined).isEmpty)
  }

  // MARK: - Storing

  @Test func `without waiting, the command changes only the store`() throws {
    let cluster = try PreparedHosts.pair.start()
    let files = cluster.world.hosts[0].disk.files
    try cluster.run(command(Self.maxPods, in: cluster, waits: false))
    #expect(cluster.output.contains("'keelson settings'") && !cluster.names.contains("sleep"))
    #expect(cluster.world.hosts[0].disk.files == files)
    #expect(try stored(in: cluster)?.values == Self.maxPods)
  }

  @Test func `new settings are validated together with the stored ones before they are stored`()
    throws
  {
    let cluster = try PreparedHosts.pair.start()
    try cluster.run(command(["agent-flag.a": "--a=1"], in: cluster, waits: false))
    let revision = cluster.store.revision
    cluster.script = { effect, _ in
      guard case .file(.validate(.settings(let plan))) = effect,
        Set(plan.nodeSettings.agentFlags) == ["--a=1", "--b=1"]
      else { return false }
      throw CommandError("--a conflicts with --b")
    }
    let second = try command(["agent-flag.b": "--b=1"], in: cluster, waits: false)
    #expect(cluster.failure(of: second).contains("--a conflicts with --b"))
    #expect(cluster.store.revision == revision)
  }

  @Test func `the store gets only the encrypted settings`() throws {
    let cluster = try PreparedHosts.pair.start()
    cluster.script = { effect, state in
      guard case .keys(.seal) = effect else { return false }
      state.contents = Bytes("ciphertext")
      return true
    }
    try cluster.run(command(Self.maxPods, in: cluster, waits: false))
    #expect(cluster.store.records.settings?.sealed == Bytes("ciphertext"))
    #expect(cluster.store[ClusterRecords.settingsKey]?.value.text.contains("max-pods") == false)
  }

  @Test func `settings that cannot be decrypted are not overwritten`() throws {
    let cluster = try PreparedHosts.pair.start()
    try cluster.run(command(Self.maxPods, in: cluster, waits: false))
    let before = cluster.store.records.settings
    cluster.script = { effect, state in
      guard case .keys(.unseal) = effect else { return false }
      state.contents = nil
      return true
    }
    let failure = try cluster.failure(of: command(["proxy-mode": "ipvs"], in: cluster))
    #expect(failure.contains("/k/pki/cluster.key") && failure.contains("another control plane"))
    #expect(cluster.store.records.settings == before)
  }

  @Test func `two commands at the same time both take effect`() throws {
    let cluster = try PreparedHosts.pair.start()
    var other: HostStep? = try command(["proxy-mode": "ipvs"], in: cluster, waits: false)
    cluster.script = { [unowned cluster] effect, _ in
      if case .store(.commit) = effect, let step = other.take() {
        _ = try cluster.world.run(step, on: 0)
      }
      return false
    }
    try cluster.run(command(Self.maxPods, in: cluster, waits: false))
    #expect(try stored(in: cluster)?.values.keys.sorted() == ["agent-flag.max-pods", "proxy-mode"])
  }

  @Test(arguments: ["agent-flag.max-pods", "quota-backend-bytes", "registries.yaml", "misspelled"])
  func `a setting that is not set cannot be unset`(key: String) throws {
    let plan = ClusterPlan(token: "cluster", members: [], nodes: ["n1"])
    var update = try SettingsUpdate(plan)
    update.changes = [key: ""]
    let error = #expect(throws: InvalidFlagError.self) {
      try update.updated(ClusterSettings(), local: [:])
    }
    #expect(error?.messageWithoutAdvice.contains("\"\(key)\" is not set") == true)
  }

  @Test func `a change of a list keeps the entries that this host has not applied yet`() throws {
    var settings = ClusterSettings()
    settings.set("trusted-cidr", to: "192.0.2.0/24,198.51.100.0/24", local: nil)
    var update = try SettingsUpdate(ClusterPlan(token: "cluster", members: [], nodes: ["n1"]))
    update.lists[.trustedRanges].added = ["203.0.113.0/24"]
    try update.lists.unset("trusted-cidr.192.0.2.0/24")
    #expect(
      try update.updated(settings, local: [:]).values == [
        "trusted-cidr": "198.51.100.0/24,203.0.113.0/24"
      ])
  }

  @Test func `unsetting a file deletes its contents from the settings`() throws {
    var update = try SettingsUpdate(ClusterPlan(token: "cluster", members: [], nodes: ["n1"]))
    (update.changes, update.files) = (["registries.yaml": "digest"], ["registries.yaml": "secret"])
    let settings = try update.updated(ClusterSettings(), local: [:])
    #expect(settings.fileContents == ["registries.yaml": "secret"])
    (update.changes, update.files) = (["registries.yaml": ""], [:])
    #expect(try update.updated(settings, local: [:]).files.isEmpty)
  }

  // MARK: - The overlay

  @Test(arguments: [("", false, false), ("vxlan", false, true), ("", true, true)])
  func `a node in another subnet needs an overlay or BGP`(
    overlay: String, hasBGP: Bool, isAccepted: Bool
  ) throws {
    let cluster = try PreparedHosts.pair.start()
    var remote = Host(name: "far", address: IPv4Address(bits: 0x0A00_0905), roles: .node)
    (remote.uid, remote.podRangeIndex) = ("far", 9)
    try cluster.run(.withStore(of: cluster.plan(), .updateHost { [remote] _ in remote }))
    var plan = try cluster.plan()
    if hasBGP { plan.network.bgp.peers = [try #require(BGPPeer("10.0.0.254=65000"))] }
    var update = try SettingsUpdate(plan)
    (update.changes, update.waits) = (["overlay": overlay], false)
    if isAccepted {
      try cluster.run(update.apply)
    } else {
      #expect(cluster.failure(of: update.apply).contains("far is in another subnet"))
    }
    #expect((cluster.store.records.settings != nil) == isAccepted)
  }

  @Test func `the overlay of a cluster with CNI plugins cannot be changed`() throws {
    let cluster = try PreparedHosts.pair.start()
    var plan = try cluster.plan()
    plan.nodeSettings.agentFlags = ["--cni-conf-dir=/etc/cni/net.d"]
    var update = try SettingsUpdate(plan)
    update.changes = ["overlay": "vxlan"]
    #expect(cluster.failure(of: update.apply).contains("CNI plugins"))
    #expect(cluster.store.records.settings == nil)
  }

  // MARK: - Waiting

  @Test(arguments: [(30, true), (600, false)])
  func `the wait outlasts a restart of the store, but not a long outage`(
    outageSeconds: Int, succeeds: Bool
  ) throws {
    let cluster = try PreparedHosts.pair.start()
    let end = cluster.world.clock.instant + .seconds(outageSeconds)
    cluster.script = { [unowned cluster] effect, state in
      guard cluster.store.records.settings != nil, state.clock.instant < end else { return false }
      if case .store = effect { throw CommandError("the store is down") }
      guard case .sleep = effect else { return false }
      cluster.world.advanceTime(by: .seconds(7))
      return true
    }
    let step = try command(Self.maxPods, in: cluster)
    guard succeeds else { return #expect(cluster.failure(of: step).contains("the store is down")) }
    try cluster.run(step)
    #expect(row("agent-flag.max-pods", in: cluster) == "200")
  }

  @Test func `the output shows only the digest of a file`() throws {
    let cluster = try PreparedHosts.pair.start()
    var update = try SettingsUpdate(cluster.plan())
    try cluster.run(update.show)
    #expect(cluster.output.contains("'keelson settings set'"))
    let digest = "password".sha256Digits
    (update.changes, update.waits) = (["registries.yaml": digest], false)
    update.files = ["registries.yaml": "password"]
    try cluster.run([update.apply, update.show])
    #expect(row("registries.yaml", in: cluster) == "sha256:" + digest.prefix(12))
    #expect(!cluster.output.contains("password"))
  }
}
