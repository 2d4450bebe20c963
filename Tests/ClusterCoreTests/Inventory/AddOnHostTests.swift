import AddOnBundles
import Base
import JSON
import Testing

@testable import ClusterCore
@testable import Simulator

/// The failover decisions of one host, ten seconds apart as in the host agent.
private struct Standby {
  let name: String
  var isRunning = false
  private var decider = AddOnFailoverDecider()
  private var now = Instant(nanoseconds: 0)

  init(_ name: String) { self.name = name }

  @discardableResult mutating func run(seconds: Int, owner: String? = "b", live: Set<String>)
    -> [AddOnFailoverDecider.Step]
  {
    (0..<seconds / 10).compactMap { _ in
      now = now + .seconds(10)
      let step = decider.nextStep(
        localHost: name, owner: owner, liveHosts: live, isRunning: isRunning, at: now)
      if let step { isRunning = step == .start }
      return step
    }
  }
}

@Suite struct `The standby of an add-on` {
  @Test(arguments: 0..<20 as Range<UInt64>)
  func `runs on exactly one live host while the owner is down, after any history`(seed: UInt64) {
    var random = PRNG(seed: seed)
    var hosts = ["a", "c", "d"].map(Standby.init)
    for _ in 0..<10 {
      let live = Set(["a", "b", "c", "d"].filter { _ in random.randomBelow(2) == 0 })
      let seconds = [10, 30, 80][random.randomBelow(3)]
      for index in hosts.indices {
        if live.contains(hosts[index].name) {
          hosts[index].run(seconds: seconds, live: live)
        } else {
          hosts[index] = Standby(hosts[index].name)
        }
      }
      guard seconds > 60 else { continue }
      #expect(hosts.count(where: \.isRunning) == (live.contains("b") || live.isEmpty ? 0 : 1))
    }
  }

  @Test func `starts within a minute, but not for repeated short absences`() {
    var host = Standby("a")
    for _ in 0..<5 {
      #expect(host.run(seconds: 20, live: ["a"]) + host.run(seconds: 10, live: ["a", "b"]) == [])
    }
    #expect(host.run(seconds: 50, live: ["a"]).contains(.start))
  }

  @Test func `stops one minute after the owner has returned for good`() {
    var host = Standby("a")
    host.run(seconds: 60, live: ["a"])
    host.run(seconds: 50, live: ["a", "b"])
    host.run(seconds: 10, live: ["a"])
    #expect(host.run(seconds: 60, live: ["a", "b"]) == [])
    #expect(host.run(seconds: 10, live: ["a", "b"]) == [.stop])
  }

  @Test(arguments: [(nil, AddOnFailoverDecider.Step.stop), ("a", .keep)])
  func `ends at once if the add-on is disabled or enabled on this host`(
    owner: String?, step: AddOnFailoverDecider.Step
  ) {
    var host = Standby("a")
    host.run(seconds: 60, live: ["a"])
    #expect(host.run(seconds: 10, owner: owner, live: ["a"]) == [step])
    #expect(host.run(seconds: 100, owner: owner, live: []) == [])
  }
}

@Suite struct `The files of an add-on on its host` {
  private let hosts: InventoryCluster

  init() throws { hosts = try InventoryCluster() }

  private func enable(_ name: String) throws -> HostEnvironment.EnabledAddOn {
    try hosts.install(name, on: 1)
    let environment = hosts.cluster.world.hosts[1].files.environment
    return try #require(environment.enabledAddOns(of: hosts.cluster.plan(1)).first)
  }

  @Test(arguments: AddOn.all.map(\.name))
  func `give it only its own identity, and only the monitor a store certificate`(name: String)
    throws
  {
    let (files, _, bundle) = try enable(name)
    let leaves = files.leafCertificates(of: bundle)
    #expect(leaves.allSatisfy { $0.user == "keelson:addon:\(name)" })
    #expect(leaves.contains { $0.domain == .storeClients } == (name == "monitoring"))
    let served = leaves.filter { $0.usage == .server }.flatMap { $0.hostNames + $0.addresses }
    #expect(served.sorted() == bundle.serverNames.sorted())
    #expect(leaves.flatMap(\.hostNames).allSatisfy { IPv4Address($0) == nil })
  }

  @Test func `include a kubeconfig that refers to the files that the host renews`() throws {
    let (files, _, bundle) = try enable("acme")
    let leaf = try #require(files.leafCertificates(of: bundle).first { $0.domain == .api })
    let server = try #require(files.plan.apiServers.first)
    let user = files.makeKubeconfig(to: server).value["users"]?[0]?["user"]
    #expect(user?["client-certificate"]?.string == files.directory.certificateFile(leaf.name))
    #expect(user?["client-key"]?.string == files.directory.privateKeyFile(leaf.name))
  }

  @Test func `make the monitor scrape each member and API server once`() throws {
    let components = try hosts.cluster.plan(1).monitoredComponents(in: TestCluster.directory)
    let expected = (1...3).flatMap {
      ["kube-etcd=https://10.0.0.\($0):2379", "apiserver=https://10.0.0.\($0):6443"]
    }
    #expect(components.targets.sorted() == expected.sorted())
    // The node agents relay the metrics of the components that listen only on loopback.
    for job in ["kube-scheduler=", "kube-controller-manager="] {
      #expect(components.nodeTargets.count { $0.hasPrefix(job) } == 1)
    }
  }

  @Test func `make the monitor scrape a scheduler directly if no node agent can relay it`() throws {
    var plan = try hosts.cluster.plan(1)
    plan.nodes = []
    let targets = plan.monitoredComponents(in: TestCluster.directory).targets
    #expect(targets.count { $0.hasPrefix("kube-scheduler=127.0.0.1:") } == 1)
  }
}
