import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Testing

@testable import APIServerCore

private let pods = "/api/v1/namespaces/v/pods"

/// Returns a pod. If `isTerminating` is true, it has a deadline, so that quotas with the scope
/// Terminating apply.
private func pod(_ name: String, isTerminating: Bool = false) -> JSONValue {
  AdmissionObjects.pod(name, spec: isTerminating ? ["activeDeadlineSeconds": 5] : [:])
}

private func isWrite(_ call: StoreCall) -> Bool {
  if case .txn(let request) = call { !request.success.isEmpty } else { false }
}

/// Concurrent writers on the key space of a real store.
@Suite struct `Races for the last unit of a quota` {
  private static let full =
    "is forbidden: exceeded quota: q, requested: pods=1, used: pods=1, limited: pods=1"

  private func cluster() -> (AdmissionCluster, APIHarnessServer, APIHarnessServer) {
    let cluster = AdmissionCluster([AdmissionObjects.quota(["pods": "1"])])
    var settings = APISettings()
    settings.hasServiceAccounts = true
    let second = cluster.harness.startServer(settings: settings)
    return (cluster, cluster.harness.servers[0], second)
  }

  @Test(arguments: [false, true])
  func `of two servers that race for the last unit of quota, one responds with 403`(isStale: Bool) {
    let (cluster, late, early) = cluster()
    late.holds = isWrite
    let id = late.begin("POST", pods, body: pod("x"))
    late.holdsDeliveries = isStale
    #expect(early.send("POST", pods, body: pod("y")).code == 201)
    #expect(late.responses[id] == nil)
    late.holds = { _ in false }
    late.release()
    late.holdsDeliveries = false
    cluster.harness.runUntilIdle()
    let response = late.responses[id]
    #expect(response?.code == 403)
    #expect(response?.json["reason"] == "Forbidden")
    #expect(response?.json["message"] == .string(#"pods "x" "# + Self.full))
    #expect(cluster.used("q") == ["pods": "1"])
    #expect(cluster.view.objects(.pod).map(\.meta.name) == ["y"])
  }

  @Test func `a controller's Txn fails if a user takes the last unit of quota first`() {
    var (cluster, server, _) = cluster()
    let view = cluster.view
    #expect(server.send("POST", pods, body: pod("y")).code == 201)
    let intent = WriteIntent.create(.pod, pod("x").object ?? JSONObject())
    guard case .rejected(_, "Compare", _)? = cluster.commit(intent, in: view) else {
      Issue.record("the store took it")
      return
    }
    #expect(
      cluster.commit(intent, in: cluster.view)
        == .rejected(code: 403, reason: "Forbidden", message: #"pods "x" "# + Self.full))
  }

  @Test func `a user's request is rejected if a controller takes the last quota first`() {
    var (cluster, server, _) = cluster()
    server.holds = isWrite
    let id = server.begin("POST", pods, body: pod("x"))
    #expect(cluster.commit(.create(.pod, pod("y").object ?? JSONObject()), in: cluster.view) == nil)
    server.release()
    #expect(server.responses[id]?.json["message"] == .string(#"pods "x" "# + Self.full))
  }

  @Test func `quota is released when the object that used it is deleted`() {
    var (cluster, server, other) = cluster()
    #expect(server.send("POST", pods, body: pod("x")).code == 201)
    #expect(other.send("POST", pods, body: pod("y")).code == 403)
    #expect(other.send("DELETE", "\(pods)/x").code == 200)
    cluster.countQuotas()
    #expect(cluster.used("q") == ["pods": "0"])
    #expect(other.send("POST", pods, body: pod("y")).code == 201)
    #expect(cluster.used("q") == ["pods": "1"])
  }

  /// Uses two quotas, one of which applies to only some pods, two servers whose views and writes
  /// lag at random, and a controller that plans from a stale view.
  @Test(arguments: UInt64(1)...16)
  func `concurrent writers never exceed a quota`(seed: UInt64) {
    var random = PRNG(seed: seed)
    var cluster = AdmissionCluster(
      [
        AdmissionObjects.quota(
          named: "a", ["pods": "2"], .init(name: "scopes", value: ["Terminating"])),
        AdmissionObjects.quota(named: "b", ["pods": "4"]),
      ], seed: seed)
    var settings = APISettings()
    settings.hasServiceAccounts = true
    cluster.harness.startServer(settings: settings)
    let servers = cluster.harness.servers
    var sent: [(server: APIHarnessServer, id: RequestID)] = []
    var taken = 0
    var views = [cluster.view]
    for number in 0..<24 {
      let isTerminating = random.randomBelow(2) == 0
      let newPod = pod("p\(number)", isTerminating: isTerminating)
      let server = servers[random.randomBelow(2)]
      switch random.randomBelow(6) {
      case 0:
        let view = views[random.randomBelow(views.count)]
        if cluster.commit(.create(.pod, newPod.object ?? JSONObject()), in: view) == nil {
          taken += 1
        }
      case 1: server.holdsDeliveries.toggle()
      case 2:
        server.holds = { _ in false }
        server.release()
      default:
        if random.randomBelow(2) == 0 { server.holds = isWrite }
        sent.append((server, server.begin("POST", pods, body: newPod)))
      }
      views.append(cluster.view)
      check(cluster)
    }
    for server in servers {
      server.holdsDeliveries = false
      server.holds = { _ in false }
      server.release()
    }
    cluster.harness.advance(.seconds(5))
    check(cluster)
    for (server, id) in sent {
      let response = server.responses[id]
      if response?.code == 201 {
        taken += 1
      } else {
        let message = response?.json["message"]?.string ?? ""
        #expect(response?.code == 403 && message.contains("exceeded quota: "), "\(message)")
      }
    }
    #expect(cluster.view.objects(.pod).count == taken && taken > 0)
  }

  /// Checks that the reported usage matches the objects and is within the limits, at every
  /// revision.
  private func check(_ cluster: AdmissionCluster) {
    let pods = cluster.view.objects(.pod)
    let terminating = pods.count { $0.json["spec"]?["activeDeadlineSeconds"] != nil }
    #expect(terminating <= 2 && pods.count <= 4)
    #expect(cluster.used("a") == ["pods": .string("\(terminating)")])
    #expect(cluster.used("b") == ["pods": .string("\(pods.count)")])
  }
}

/// All quotas that apply to one object change in one revision.
@Suite struct `Watches of quotas` {
  /// A client that disconnected between the two events knows the revision, but has not seen both.
  @Test func `a watch resumed at a revision that changed several quotas gets those changes again`()
  {
    let cluster = AdmissionCluster([
      AdmissionObjects.quota(named: "a", ["pods": "2"]),
      AdmissionObjects.quota(named: "b", ["pods": "4"]),
    ])
    let harness = cluster.harness
    let before = harness.store.revision
    #expect(harness.send("POST", pods, body: pod("x")).code == 201)
    let charged = harness.store.revision
    #expect(charged == before + 1)
    func events(after revision: Int64, _ path: String, _ query: String = "") -> [String] {
      Self.events(by: harness.server, after: revision, path, query)
    }
    let both = ["MODIFIED a \(charged)", "MODIFIED b \(charged)"]
    #expect(events(after: before, quotas) == both)
    #expect(events(after: charged, quotas) == both)
    #expect(events(after: charged, quotas, "&fieldSelector=metadata.name%3Db") == [both[1]])
    // Other kinds have at most one change per revision.
    #expect(events(after: charged, pods) == [])
    harness.send("POST", "/api/v1/namespaces/v/configmaps", body: AdmissionObjects.map())
    #expect(events(after: charged + 1, quotas) == [])
  }

  @Test func `a watch resumed at a revision that changed one quota does not get that change again`()
  {
    let cluster = AdmissionCluster([AdmissionObjects.quota(named: "a", ["pods": "2"])])
    #expect(cluster.harness.send("POST", pods, body: pod("x")).code == 201)
    let charged = cluster.harness.store.revision
    #expect(Self.events(by: cluster.harness.server, after: charged, quotas) == [])
    cluster.harness.store.compact(charged)
    let late = cluster.harness.startServer()
    #expect(Self.events(by: late, after: charged, quotas) == [])
  }

  /// Such a server has seen neither change, and the earlier revisions are compacted.
  @Test func `a new server resends all quotas that changed at a watch's resume revision`() {
    let cluster = AdmissionCluster([
      AdmissionObjects.quota(named: "a", ["pods": "2"]),
      AdmissionObjects.quota(named: "b", ["pods": "4"]),
      AdmissionObjects.quota(named: "c", ["configmaps": "4"]),
    ])
    let harness = cluster.harness
    #expect(harness.send("POST", pods, body: pod("x")).code == 201)
    let charged = harness.store.revision
    harness.store.compact(charged)
    let late = harness.startServer()
    let both = ["MODIFIED a \(charged)", "MODIFIED b \(charged)"]
    #expect(Self.events(by: late, after: charged, quotas) == both)
    let one = "&fieldSelector=metadata.name%3Da"
    #expect(Self.events(by: late, after: charged, quotas, one) == [both[0]])
    #expect(Self.events(by: late, after: charged, pods) == [])
    #expect(Self.events(by: late, after: charged - 1, quotas) == ["ERROR - -"])
    // Later changes are sent once.
    let watch = late.begin(.get("\(quotas)?watch=true&resourceVersion=\(charged)"))
    #expect(late.send("POST", pods, body: pod("y")).code == 201)
    #expect(late.frames(of: watch).count == 4)
    #expect(Self.events(by: late, after: charged, quotas).count == 4)
    #expect(Self.events(by: late, after: harness.store.revision, quotas).count == 2)
  }

  private let quotas = "/api/v1/namespaces/v/resourcequotas"

  private static func events(
    by server: APIHarnessServer, after revision: Int64, _ path: String, _ query: String = ""
  ) -> [String] {
    let id = server.begin(.get("\(path)?watch=true&resourceVersion=\(revision)\(query)"))
    return server.frames(of: id).map { frame in
      let meta = frame["object"]?["metadata"]
      return [frame["type"], meta?["name"], meta?["resourceVersion"]]
        .map { $0?.string ?? "-" }.joined(separator: " ")
    }
  }
}
