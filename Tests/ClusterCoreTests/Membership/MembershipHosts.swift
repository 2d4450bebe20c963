import Base
import EtcdAPI
import JSON
import Objects
import Testing

@testable import ClusterCore
@testable import Simulator

/// A copy of a prepared cluster, with the operations that tests of joining and leaving share.
struct MembershipHosts {
  let cluster = TestCluster(emptyHosts: 0)

  enum Layout {
    /// h0 has all roles, h1 is a worker node, and h2 has no cluster.
    case small
    /// h0, h1 and h2 have all roles, h3 is a worker node, and h4 has no cluster.
    case replicated
    /// h0 has no cluster.
    case empty
  }

  typealias Response = (status: Int, body: JSONValue)

  static let directory = TestCluster.directory
  static let anonymous = BootstrapServer.Client(address: "10.0.0.99", certificate: nil)
  private static let small = Result { try prepare([.node]) }
  private static let replicated = Result { try prepare([.all, .all, .node]) }

  private static func prepare(_ roles: [HostRoles]) throws -> SimulatedCluster {
    let cluster = try TestCluster(joining: roles)
    cluster.addHost()
    return cluster.world
  }

  /// The copied agents do not watch the store until `restartAgents`.
  init(_ layout: Layout) throws {
    switch layout {
    case .small: cluster.world = try Self.small.get()
    case .replicated: cluster.world = try Self.replicated.get()
    case .empty: cluster.addHost()
    }
  }

  func restartAgents() {
    for host in cluster.world.hosts.indices where cluster.world.hosts[host].runsAgent {
      cluster.world.stopProcess(HostMembership.hostAgentName, on: host)
    }
    cluster.runAgents()
  }

  // MARK: - Observations

  subscript(host: Int) -> SimulatedMachine {
    get { cluster.world.hosts[host] }
    nonmutating set { cluster.world.hosts[host] = newValue }
  }

  var list: HostList { cluster.store.records.hostList }
  var removed: Set<String> { cluster.store.records.hosts.removed }
  var members: [String] { cluster.store.members.map(\.name).sorted() }

  func record(_ host: Int) throws -> Host { try #require(list["h\(host)"]) }

  func node(_ host: Int) -> JSONValue? { cluster[object: ObjectKey(.node, name: "h\(host)")] }

  /// The given effects in the order in which the last step first performed them.
  func order(of names: [String]) -> [String] {
    var seen: Set<String> = []
    return cluster.names.filter { names.contains($0) && seen.insert($0).inserted }
  }

  /// The last step's requests to other hosts.
  var calls: [BootstrapCall] {
    cluster.effects.compactMap { if case .peer(.call(let call)) = $0 { call } else { nil } }
  }

  /// Returns the error of a step, and checks that the cluster and the host are as before.
  func refusal(of step: HostStep, on host: Int, sourceLocation: SourceLocation = #_sourceLocation)
    -> String
  {
    let (before, hosts, members) = (self[host], list, cluster.store.members.map(\.peerURLs))
    let message = cluster.failure(of: step, on: host, sourceLocation: sourceLocation)
    #expect(list == hosts, sourceLocation: sourceLocation)
    #expect(cluster.store.members.map(\.peerURLs) == members, sourceLocation: sourceLocation)
    #expect(self[host].files.plan == before.files.plan, sourceLocation: sourceLocation)
    #expect(self[host].files.clusterKey == before.files.clusterKey, sourceLocation: sourceLocation)
    #expect(!cluster.names.contains("process.terminate"), sourceLocation: sourceLocation)
    return message
  }

  // MARK: - Actions

  static func address(_ last: UInt32) -> IPv4Address { IPv4Address(bits: 0x0A00_0000 + last) }

  func token(_ roles: HostRoles = .node, ttl: Duration? = nil, replacing name: String? = nil) throws
    -> JoinToken
  {
    let create = JoinTokens.create(in: try cluster.plan(), roles: roles, ttl: ttl, replacing: name)
    let words = try cluster.run(create).contents?.text.split(byte: " ") ?? []
    return try #require(words.compactMap { JoinToken(String($0)) }.first)
  }

  func editPlan(of host: Int = 0, _ change: (inout ClusterPlan) -> Void) throws {
    var plan = try cluster.plan(host)
    change(&plan)
    cluster[file: Self.directory.clusterFile, on: host] = plan.encoded
  }

  /// Writes to the store behind the back of the hosts, as a restore does.
  func write(_ writes: HostRecords.Write...) {
    cluster.store.commit(TxnRequest(success: writes.flatMap(\.operations)))
  }

  /// Makes the effects with this name fail.
  func fail(_ name: String, with error: any Error = CommandError("injected failure")) {
    cluster.script = { effect, _ in
      if effect.name == name { throw error }
      return false
    }
  }

  func addPod(_ name: String, on host: Int, metadata: JSONValue = [:], phase: String = "Running") {
    var meta = metadata.object ?? JSONObject()
    (meta["name"], meta["namespace"]) = (.string(name), "default")
    cluster[object: ObjectKey(.pod, namespace: "default", name: name)] = [
      "apiVersion": "v1", "kind": "Pod", "metadata": .object(meta),
      "spec": ["nodeName": .string("h\(host)"), "containers": [["name": "app", "image": "app"]]],
      "status": ["phase": .string(phase)],
    ]
  }

  // MARK: - The bootstrap server

  func client(
    _ record: Host, validFor time: Duration = .seconds(60), at address: IPv4Address? = nil
  )
    -> BootstrapServer.Client
  {
    let expiry = WallTime(milliseconds: cluster.world.clock.wall.milliseconds + time.milliseconds)
    return BootstrapServer.Client(
      address: "\(address ?? record.address)",
      certificate: (record.name, [LeafCertificateSpec.organization(ofUID: record.uid)], expiry))
  }

  func send(
    _ method: BootstrapMethod, _ body: JSONValue = [:],
    from client: BootstrapServer.Client = anonymous, to server: Int = 0
  ) -> Response {
    do {
      let request = BootstrapServer(method, body: body, from: client)
      return (200, try cluster.run(request.steps, on: server).response)
    } catch {
      return BootstrapServer.response(for: error)
    }
  }

  /// Returns a body that is complete for `settings`, `join`, `renew` and `change`.
  static func request(
    _ host: Host, token: JoinToken? = nil, version: String = ProductVersion.text,
    secret: String = "secret"
  ) -> JSONValue {
    [
      "host": host.json, "token": token.map { "\($0)" }.json, "version": .string(version),
      "publicKey": "key", "hostSecret": .string(secret),
    ]
  }

  static func expectError(
    _ response: Response, _ text: String, status: Int = 403,
    sourceLocation: SourceLocation = #_sourceLocation
  ) {
    #expect(response.status == status, "\(response.body)", sourceLocation: sourceLocation)
    let message = response.body["error"]?.string ?? ""
    #expect(message.contains(text), sourceLocation: sourceLocation)
  }

  // MARK: - Interruptions

  /// Kills a command after each of its lasting effects up to the one named `last`, each time in a
  /// new cluster, and then calls `recover` with the command.
  static func forEachInterruption(
    of layout: Layout, on host: Int, through last: String,
    command: (MembershipHosts) throws -> HostStep,
    recover: (MembershipHosts, HostStep, Comment) throws -> Void
  ) throws {
    let complete = try MembershipHosts(layout)
    try complete.cluster.run(try command(complete), on: host)
    let effects = complete.cluster.effects
    let end = try #require(effects.lastIndex { $0.name == last })
    for index in 0...end where isLasting(effects[index]) {
      // One of several consecutive processes is enough.
      let next = effects[(index + 1)...].first(where: isLasting)
      if effects[index].name == "process.terminate", next?.name == "process.terminate" { continue }
      let hosts = try MembershipHosts(layout)
      let step = try command(hosts)
      do { try hosts.cluster.run(step, on: host, killedAfter: index + 1) } catch {
        try #require(error is TestCluster.Interruption)
      }
      try recover(hosts, step, "killed after effect \(index), \(effects[index].name)")
    }
  }

  private static func isLasting(_ effect: HostEffect) -> Bool {
    switch effect {
    case .file(.write(let path, _)):
      [directory.clusterFile, directory.clusterKey, directory.joinSecret, directory.serversFile]
        .contains(path)
    case .peer(.call(let call)): [.join, .change, .leave].contains(call.method)
    case .keys(.createCAs), .keys(.saveCAs), .keys(.saveLeaves), .store(.commit),
      .store(.addMember), .store(.removeMember), .store(.updateMember), .store(.writeObjects),
      .process(.terminate), .process(.startSupervisor):
      true
    default: false
    }
  }
}
