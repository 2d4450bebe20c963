import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// Runs the real reconcilers from a pod's deletion until it may stop. The tests simulate the
/// proxies.
@Suite struct `Connection draining before a deleted pod stops` {
  private let desired = StoreKey.desiredPod(node: "n1", uid: "uid-p")
  private let request = StoreKey.drain(uid: "uid-p")

  /// The configuration of the cluster in which the Service's only pod is deleted.
  private struct Options {
    var nodes = 2
    var proxies = ["n1", "n2"]
    var ready: JSONValue = "True"
    /// Overrides fields of the Service's spec.
    var service: JSONValue = [:]
    var hasNetworkReconciler = true
  }

  private func serving(_ options: Options, seed: UInt64) -> NodeScenario {
    var reconcilers: [any Reconciler] = [
      PodDispatcher(), DrainReconciler(), EndpointSliceReconciler(),
    ]
    if options.hasNetworkReconciler { reconcilers.append(NetworkRecordReconciler()) }
    var scenario = NodeScenario(reconcilers, seed: seed)
    for number in 1...options.nodes { scenario.put(nodeObject("n\(number)")) }
    for node in options.proxies { scenario.put(.actualProxy(node), ["mode": "ipvs"]) }
    var spec: JSONValue = [
      "clusterIP": "10.96.0.7", "selector": ["app": "web"], "ports": [["port": 80]],
    ]
    for member in options.service.object?.members ?? [] {
      spec = spec.replacing(member.name, member.value)
    }
    let meta: JSONValue = ["name": "web", "namespace": "default", "uid": "uid-web"]
    scenario.put(["apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": spec])
    let status: JSONValue = [
      "phase": "Running", "podIPs": [["ip": "10.244.1.2"], ["ip": "fd00:244::2"]],
      "conditions": [["type": "Ready", "status": options.ready]],
    ]
    scenario.put(podObject("p", node: "n1", meta: ["labels": ["app": "web"]], status: status))
    scenario.runUntilIdle()
    return scenario
  }

  private func afterDeletion(_ options: Options = Options(), seed: UInt64 = 1) throws
    -> NodeScenario
  {
    var scenario = serving(options, seed: seed)
    try scenario.applyAsUser(
      .delete(#require(scenario.pod("p")), DeleteOptions(gracePeriodSeconds: 30)))
    scenario.runUntilIdle()
    try #require(scenario.view[desired]?.meta.isBeingDeleted == true)
    return scenario
  }

  private func seconds(_ scenario: NodeScenario) -> Int64? {
    scenario.view[desired]?.json["drainSeconds"]?.int64
  }

  private func acknowledge(_ revision: Int64, on node: String, _ scenario: inout NodeScenario) {
    scenario.put(.actualProxy(node), ["acknowledged": .number(revision)])
    scenario.runUntilIdle()
  }

  @Test(arguments: UInt64(1)...8)
  func `a drain ends when every proxy has acknowledged that the pod is terminating`(seed: UInt64)
    throws
  {
    var scenario = try afterDeletion(seed: seed)
    let revision = try #require(scenario.view[request]).modRevision
    let web = ServiceName(namespace: "default", name: "web")
    let record = try #require(scenario.view.endpointsRecords(of: web).first)
    #expect(record.modRevision < revision && record.endpoints.map(\.state) == [.terminating])
    acknowledge(revision, on: "n1", &scenario)
    acknowledge(revision - 1, on: "n2", &scenario)
    #expect(seconds(scenario) == 5)
    acknowledge(revision, on: "n2", &scenario)
    #expect(
      seconds(scenario) == nil && scenario.view[request] == nil && scenario.committed.count == 1)
  }

  @Test(arguments: [["n1", "n2"], []])
  func `a pod that its node terminates is drained too`(proxies: [String]) throws {
    var scenario = serving(Options(proxies: proxies), seed: 1)
    let pod = try #require(scenario.pod("p"))
    var terminating = pod.json
    terminating.editMember("status") {
      $0["conditions"] = [
        ["type": "Ready", "status": "False"],
        ["type": "DisruptionTarget", "status": "True", "reason": "TerminationByKubelet"],
      ]
    }
    try scenario.applyAsUser(.updateStatus(from: pod, to: terminating))
    scenario.runUntilIdle()
    for proxy in proxies {
      #expect(scenario.view[desired]?.json["drained"] == nil)
      acknowledge(scenario.revision, on: proxy, &scenario)
    }
    #expect(scenario.view[desired]?.json["drained"] == true && scenario.view[request] == nil)
  }

  @Test(arguments: [["IPv6"], ["IPv4", "IPv6"]], UInt64(1)...4)
  func `a drain waits until the pod is terminating in the endpoints of each IP family`(
    families: [String], seed: UInt64
  )
    throws
  {
    let addresses = families.map { $0 == "IPv4" ? "10.96.0.7" : "fd00:96::7" }
    let spec: JSONValue = [
      "ipFamilies": .strings(families), "clusterIP": .string(addresses[0]),
      "clusterIPs": .strings(addresses),
    ]
    let scenario = try afterDeletion(Options(service: spec), seed: seed)
    let revision = try #require(scenario.view[request]).modRevision
    let records = scenario.view.endpointsRecords(of: ServiceName(namespace: "default", name: "web"))
    #expect(records.flatMap(\.endpoints).map(\.state) == families.map { _ in .terminating })
    #expect(records.allSatisfy { $0.modRevision < revision })
  }

  @Test func `a drain does not wait for a proxy whose lease has expired`() throws {
    var scenario = try afterDeletion()
    acknowledge(scenario.revision, on: "n1", &scenario)
    scenario.remove(.actualProxy("n2"))
    scenario.runUntilIdle()
    #expect(seconds(scenario) == nil)
  }

  @Test func `the drain key is removed if the pod is removed before the drain ends`() throws {
    var scenario = try afterDeletion()
    scenario.remove(try #require(scenario.pod("p")).key)
    scenario.runUntilIdle()
    #expect(scenario.view[request] == nil)
  }

  @Test func `no acknowledgement is requested before endpoints are updated, or above 100 nodes`()
    throws
  {
    let rows: [(setting: Options, seconds: Int64, isAsked: Bool)] = [
      (Options(hasNetworkReconciler: false), 5, false), (Options(nodes: 100), 5, true),
      (Options(nodes: 101), 1, false),
    ]
    for row in rows {
      let scenario = try afterDeletion(row.setting)
      #expect(seconds(scenario) == row.seconds && (scenario.view[request] != nil) == row.isAsked)
    }
  }

  @Test func `a drain that would protect no connection causes no delay and no write`() throws {
    let settings = [
      Options(proxies: []), Options(ready: "False"), Options(service: ["selector": ["app": "db"]]),
      Options(service: ["clusterIP": "None"]), Options(service: ["publishNotReadyAddresses": true]),
      Options(service: ["ports": [["port": 80, "targetPort": "unknown"]]]),
    ]
    for options in settings {
      let scenario = try afterDeletion(options)
      let written: [StoreKey] = scenario.committed.flatMap(\.intents).compactMap { intent in
        if case .put(let key, _, _) = intent { key } else { nil }
      }
      #expect(seconds(scenario) == nil && written == [desired], "\(options)")
    }
  }
}
