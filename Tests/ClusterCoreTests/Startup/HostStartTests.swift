import Base
import NodeAgentCore
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `Starting a single host` {
  let host = StartupHost()

  @Test func `the supervisor starts after the plan, the certificates and the table exist`() throws {
    try host.up()
    host.expectOrder(
      "file.prepareDirectory", "file.lock", "write cluster.json", "process.cancelPodShutdown",
      "keys.sync", "write run/processes.json", "network.updateFirewall", "process.startSupervisor",
      "unlock commands")
  }

  @Test func `a first start that is killed at any point is completed by the next one`() throws {
    func configure(_ start: inout HostStart) { start.options.nodes = 2 }
    host.system.isRoot = true
    try host.up(configure)
    for limit in 0..<host.cluster.effects.count {
      let other = StartupHost(isRoot: true)
      #expect(throws: TestCluster.Interruption.self) { try other.up(killedAfter: limit, configure) }
      try other.up(configure)
      var plan = try other.plan
      plan.token = try host.plan.token
      #expect(try plan == host.plan && other.network.exists, "after \(limit) effects")
      #expect(Set(other.pids.keys) == Set(host.pids.keys), "after \(limit) effects")
    }
  }

  @Test func `a repeated start only resets the backoff of crashing processes`() throws {
    try host.up()
    let pids = host.pids
    var files = host.machine.disk.files
    try host.up()
    files[host.directory.backoffResetFile] = Bytes()
    #expect(host.machine.disk.files == files && host.pids == pids)
  }

  @Test func `a supervisor that exits during the start is started again`() throws {
    try host.up()
    host.script = { [unowned host] effect, _ in
      if case .file(.replace(host.directory.backoffResetFile, _)) = effect {
        host.machine.processes["supervise"] = nil
      }
      return false
    }
    try host.up()
    host.expectOrder("write run/backoff-reset", "process.startSupervisor", "unlock commands")
  }

  @Test func `a start does not wait for another command`() {
    host.machine.locks[.command] = -1
    #expect(host.refusal().contains("another keelson command"))
  }

  @Test func `only a restore continues after an interrupted restore`() throws {
    host[file: host.directory.restoreJournalFile] = "{"
    for origin in [HostStart.Origin.command, .service, .join] {
      #expect(host.refusal { $0.origin = origin }.contains("run 'keelson restore FILE' again"))
    }
    try host.up { $0.origin = .restore }
  }

  @Test func `processes that are too old are detected before the plan changes`() throws {
    try host.up()
    host.failing = ["process.checkVersions"]
    #expect(host.refusal { $0.options.nodes = 2 }.contains("checkVersions has failed"))
  }

  @Test func `a store that has had data does not start empty`() throws {
    host.script = { [unowned host] _, _ in
      host.hasData = host.pids["s1"] != nil
      return false
    }
    try host.up()
    host.reboot()
    for isStoreOnly in [false, true] {
      let error = host.failure { $0.options.isStoreOnly = isStoreOnly }
      #expect(error.contains("/k/store/s1 contains no data") && error.contains("mount the disk"))
      #expect(host.pids.isEmpty)
    }
  }

  @Test(arguments: [HostStart.Origin.command, .service])
  func `only the service records that a single host has had a cluster`(origin: HostStart.Origin)
    throws
  {
    try host.up { $0.origin = origin }
    #expect((host[file: "/k.used"] != nil) == (origin == .service))
  }

  @Test func `a marker that cannot be written does not prevent a start`() throws {
    host.script = { effect, _ in
      if case .file(.write("/k.used", _)) = effect { throw CommandError("permission denied") }
      return false
    }
    try host.up { $0.origin = .service }
    #expect(host.machine.isSupervised)
  }

  @Test func `a single host cannot force a new cluster`() throws {
    try host.up()
    try host.down()
    #expect(host.refusal { $0.change.forcesNewCluster = true }.contains("keelson restore FILE"))
  }

  @Test func `containers need the capabilities of the running supervisor`() throws {
    (host.system.isRoot, host.failing) = (true, ["process.checkCapabilities"])
    try host.up { $0.options.runtime = .process }
    try host.up()
    #expect(host.refusal { $0.options.runtime = .containers }.contains("checkCapabilities"))
    try host.down()
    try host.up { $0.options.runtime = .containers }
  }

  // MARK: - Changed settings

  @Test(arguments: [
    ("agent", ["n1", "n2"]), ("runtime", ["n1", "n2"]), ("apiserver", ["apiserver-1"]),
    ("quota", ["s1", "s2", "s3"]), ("pool", ["controller-manager-1", "controller-manager-2"]),
    ("firewall", []),
  ])
  func `a changed setting restarts only the affected components, and no pod`(
    setting: String, affected: [String]
  ) throws {
    try host.up { $0.options.nodes = 2 }
    host.pods["web"] = host.newProcess()
    try host.up {
      switch setting {
      case "agent": $0.options.lists[.agentFlags].added = ["--max-pods=5"]
      case "runtime": $0.options.runtime = .process
      case "apiserver": $0.options.lists[.apiServerFlags].added = ["--log-level=debug"]
      case "quota": $0.options.storeQuotaBytes = 1 << 30
      case "pool": $0.options.controllerFlags = ["load-balancer-pool": "192.0.2.0/28"]
      default: $0.options.addsFirewallRules = false
      }
    }
    #expect(host.stopped == Set(affected))
    for name in affected {
      host.expectOrder("write run/processes.json", "write run/\(name).dismissed", "stop \(name)")
    }
    for row in host.machine.disk.table.rows {
      #expect(host.machine.processes[row.name]?.identity.hasSameFlags(of: row) == true)
    }
  }

  @Test(arguments: [
    ("--node-labels=a=b", "label"), ("--register-with-taints=a:NoSchedule", "taint"),
  ])
  func `a new label or taint flag warns once that the Node does not change`(
    flag: String, verb: String
  ) throws {
    func configure(_ start: inout HostStart) { start.options.lists[.agentFlags].added = [flag] }
    try host.up()
    try host.up(configure)
    #expect(host.output.contains("use 'kubectl \(verb) node'"))
    for host in [host, StartupHost()] {
      try host.up(configure)
      #expect(!host.output.contains("Warning"))
    }
  }

  // MARK: - New versions

  private func installNewVersion(stopping stops: Bool = true) throws {
    try host.up()
    if stops { try host.down() }
    (host.hasData, host.system.version) = (true, "2")
  }

  @Test func `a new version backs up the store once, before it runs`() throws {
    try installNewVersion()
    try host.up()
    host.expectOrder(
      "data.backUpBeforeUpgrade", "write run/version", "write run/processes.json",
      "process.startSupervisor")
    try host.down()
    try host.up()
    #expect(!host.events.contains("data.backUpBeforeUpgrade"))
  }

  @Test func `a failed backup keeps a new version from starting until it is skipped`() throws {
    try installNewVersion()
    host.failing = ["data.backUpBeforeUpgrade"]
    for _ in 0..<2 { #expect(host.refusal().contains("backUpBeforeUpgrade has failed")) }
    try host.up { $0.skipsBackup = true }
    #expect(host[file: host.directory.versionFile] == "2\n")
  }

  @Test func `the version is not recorded while the old members run`() throws {
    try installNewVersion(stopping: false)
    try host.up()
    #expect(host.events.contains("data.backUpBeforeUpgrade"))
    #expect(host[file: host.directory.versionFile] == "1\n")
  }

  @Test func `neither a new store nor a restored one is backed up`() throws {
    host.failing = ["data.backUpBeforeUpgrade"]
    try installNewVersion()
    try host.up { $0.origin = .restore }
    #expect(host[file: host.directory.versionFile] == "2\n")
  }

  // MARK: - HTTP proxies

  private static let variables = ["HTTPS_PROXY=http://proxy.test:3128", "NO_PROXY=a.test,b.test"]

  private var savedVariables: [String]? {
    host[file: host.directory.proxyEnvironmentFile].map(ProxyVariables.decode)
  }

  @Test(arguments: [
    ("--log-level=debug", false), ("--oidc-issuer-url=https://id.test", true),
    ("--authentication-config=/etc/a.yaml", true),
  ])
  func `new proxy variables restart the agents, and API servers that use OIDC`(
    flag: String, usesOIDC: Bool
  ) throws {
    try host.up { $0.options.lists[.apiServerFlags].added = [flag] }
    host.system.proxyVariables = Self.variables
    try host.up()
    #expect(savedVariables == Self.variables)
    #expect(host.stopped == (usesOIDC ? ["n1", "apiserver-1"] : ["n1"]))
    host.expectOrder("write run/proxy-environment", "stop n1")
    try host.up()
    #expect(host.stopped.isEmpty)
  }

  @Test(arguments: [HostStart.Origin.command, .service], [true, false])
  func `an environment without proxy variables removes them, except under sudo on a running host`(
    origin: HostStart.Origin, isRunning: Bool
  ) throws {
    host.system.proxyVariables = Self.variables
    try host.up()
    if !isRunning { try host.down() }
    host.system.proxyVariables = []
    try host.up { $0.origin = origin }
    #expect(savedVariables == (origin == .command && isRunning ? Self.variables : []))
    #expect(host.stopped == (origin == .service && isRunning ? ["n1"] : []))
  }

  @Test(arguments: [
    ("HTTP_PROXY=a", true), ("no_proxy=", true), ("CONTAINERD_HTTPS_PROXY=http://a?b=c", true),
    ("HTTP_PROXY", false), ("Http_Proxy=a", false), ("MY_HTTP_PROXY=a", false),
    ("A=HTTP_PROXY=a", false),
  ])
  func `only the proxy variables of the environment are saved`(text: String, isSaved: Bool) {
    #expect(ProxyVariables.isProxyVariable(text) == isSaved)
  }
}

@Suite struct `Checking the configuration files at a start` {
  let host = StartupHost()

  @Test(arguments: ["validate scheduler", "validate registries"])
  func `a faulty file is reported before a cluster is created`(check: String) {
    host.failing = [check]
    let error = host.refusal()
    #expect(error.contains("\(check) has failed") && error.contains("fix the file, or delete it"))
  }

  private func breakAPIServerFile() throws {
    try host.up { $0.options.lists[.apiServerFlags].added = ["--authentication-config=/a.yaml"] }
    host.failing = ["validate API server"]
  }

  @Test(arguments: [HostStart.Origin.service, .restore])
  func `at boot and after a restore, faulty files only cause warnings`(origin: HostStart.Origin)
    throws
  {
    try breakAPIServerFile()
    host.reboot()
    host.failing.insert("validate registries")
    try host.up { $0.origin = origin }
    #expect(host.output.contains("Warning: every image pull will fail"))
    #expect(host.output.contains("Warning: validate API server has failed"))
    #expect(host.pids["s1"] != nil && host.pids["n1"] != nil)
  }

  @Test(arguments: ["stopped", "added", "restarted", "proxy"])
  func `no API server is started with a faulty file`(reason: String) throws {
    try breakAPIServerFile()
    if reason == "stopped" { try host.down() }
    if reason == "proxy" { host.system.proxyVariables = ["HTTPS_PROXY=http://proxy.test"] }
    let error = host.refusal {
      $0.options.apiServers = reason == "added" ? 2 : nil
      $0.restarts = reason == "restarted"
    }
    #expect(error.contains("validate API server has failed"))
  }

  @Test func `a change that leaves the API servers running only warns about their file`() throws {
    try breakAPIServerFile()
    try host.up { $0.options.lists[.agentFlags].added = ["--max-pods=5"] }
    #expect(host.output.contains("correct the file") && host.stopped == ["n1"])
  }

  @Test func `the flag that names a faulty file can be removed`() throws {
    try breakAPIServerFile()
    var lists = ListOptions()
    try lists.unset("apiserver-flag.authentication-config")
    try host.up { $0.options.lists = lists }
    #expect(try host.plan.apiServerFlags.isEmpty && host.stopped == ["apiserver-1"])
  }

  @Test func `the store starts on its own despite a faulty file of the API servers`() throws {
    try breakAPIServerFile()
    try host.down()
    try host.up { $0.options.isStoreOnly = true }
    #expect(host.pids["s1"] != nil && !host.output.contains("Warning"))
  }
}
