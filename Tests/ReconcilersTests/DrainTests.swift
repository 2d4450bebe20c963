import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// The real reconcilers from a pod's deletion to its release. The tests play the proxies.
@Suite struct `The drain of a deleted pod` {
  private let desired = StoreKey.desiredPod(node: "n1", uid: "uid-p")
  private let request = StoreKey.drain(uid: "uid-p")

  /// The cluster in which the Service's only pod is deleted.
  private struct Setting {
    var nodes = 2
    var proxies = ["n1", "n2"]
    var ready: JSONValue = "True"
    /// Replaces members of the Service's spec.
    var service: JSONValue = [:]
    var hasNetworkReconciler = true
  }

  private func serving(_ setting: Setting, seed: UInt64) -> NodeStory {
    var reconcilers: [any Reconciler] = [
      Dispatcher(), DrainReconciler(), EndpointSliceReconciler(),
    ]
    if setting.hasNetworkReconciler { reconcilers.append(NetworkReconciler()) }
    var story = NodeStory(reconcilers, seed: seed)
    for number in 1...setting.nodes { story.put(nodeObject("n\(number)")) }
    for node in setting.proxies { story.put(.actualProxy(node), ["mode": "ipvs"]) }
    var spec: JSONValue = [
      "clusterIP": "10.96.0.7", "selector": ["app": "web"], "ports": [["port": 80]],
    ]
    for member in setting.service.object?.members ?? [] {
      spec = spec.replacing(member.name, member.value)
    }
    let meta: JSONValue = ["name": "web", "namespace": "default", "uid": "uid-web"]
    story.put(["apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": spec])
    let status: JSONValue = [
      "phase": "Running", "podIPs": [["ip": "10.244.1.2"], ["ip": "fd00:244::2"]],
      "conditions": [["type": "Ready", "status": setting.ready]],
    ]
    story.put(podObject("p", node: "n1", meta: ["labels": ["app": "web"]], status: status))
    story.settle()
    return story
  }

  private func afterDeletion(_ setting: Setting = Setting(), seed: UInt64 = 1) throws -> NodeStory {
    var story = serving(setting, seed: seed)
    try story.user(.delete(#require(story.pod("p")), DeleteOptions(graceSeconds: 30)))
    story.settle()
    try #require(story.view[desired]?.meta.isBeingDeleted == true)
    return story
  }

  private func seconds(_ story: NodeStory) -> Int64? {
    story.view[desired]?.json["drainSeconds"]?.int64
  }

  private func acknowledge(_ revision: Int64, on node: String, _ story: inout NodeStory) {
    story.put(.actualProxy(node), ["acknowledged": .number(revision)])
    story.settle()
  }

  @Test(arguments: UInt64(1)...8)
  func `ends when the last proxy holds the records without it`(seed: UInt64) throws {
    var story = try afterDeletion(seed: seed)
    let revision = try #require(story.view[request]).modRevision
    let web = ServiceName(namespace: "default", name: "web")
    let record = try #require(story.view.endpointsRecords(of: web).first)
    #expect(record.modRevision < revision && record.endpoints.map(\.state) == [.terminating])
    acknowledge(revision, on: "n1", &story)
    acknowledge(revision - 1, on: "n2", &story)
    #expect(seconds(story) == 5)
    acknowledge(revision, on: "n2", &story)
    #expect(seconds(story) == nil && story.view[request] == nil && story.committed.count == 1)
  }

  @Test(arguments: [["n1", "n2"], []])
  func `is also done for a pod that its node ends`(proxies: [String]) throws {
    var story = serving(Setting(proxies: proxies), seed: 1)
    let pod = try #require(story.pod("p"))
    var ending = pod.json
    ending.edit("status") {
      $0["conditions"] = [
        ["type": "Ready", "status": "False"],
        ["type": "DisruptionTarget", "status": "True", "reason": "TerminationByKubelet"],
      ]
    }
    try story.user(.updateStatus(from: pod, to: ending))
    story.settle()
    for proxy in proxies {
      #expect(story.view[desired]?.json["drained"] == nil)
      acknowledge(story.revision, on: proxy, &story)
    }
    #expect(story.view[desired]?.json["drained"] == true && story.view[request] == nil)
  }

  @Test(arguments: [["IPv6"], ["IPv4", "IPv6"]], UInt64(1)...4)
  func `waits for the records of each family`(families: [String], seed: UInt64) throws {
    let addresses = families.map { $0 == "IPv4" ? "10.96.0.7" : "fd00:96::7" }
    let spec: JSONValue = [
      "ipFamilies": .strings(families), "clusterIP": .string(addresses[0]),
      "clusterIPs": .strings(addresses),
    ]
    let story = try afterDeletion(Setting(service: spec), seed: seed)
    let revision = try #require(story.view[request]).modRevision
    let records = story.view.endpointsRecords(of: ServiceName(namespace: "default", name: "web"))
    #expect(records.flatMap(\.endpoints).map(\.state) == families.map { _ in .terminating })
    #expect(records.allSatisfy { $0.modRevision < revision })
  }

  @Test func `does not wait for a proxy whose lease has ended`() throws {
    var story = try afterDeletion()
    acknowledge(story.revision, on: "n1", &story)
    story.remove(.actualProxy("n2"))
    story.settle()
    #expect(seconds(story) == nil)
  }

  @Test func `leaves no key behind when the pod has not waited to the end`() throws {
    var story = try afterDeletion()
    story.remove(try #require(story.pod("p")).key)
    story.settle()
    #expect(story.view[request] == nil)
  }

  @Test func `asks no proxy before the records know, nor beyond 100 nodes`() throws {
    let rows: [(setting: Setting, seconds: Int64, isAsked: Bool)] = [
      (Setting(hasNetworkReconciler: false), 5, false), (Setting(nodes: 100), 5, true),
      (Setting(nodes: 101), 1, false),
    ]
    for row in rows {
      let story = try afterDeletion(row.setting)
      #expect(seconds(story) == row.seconds && (story.view[request] != nil) == row.isAsked)
    }
  }

  @Test func `costs no wait and no write where it would spare no connection`() throws {
    let settings = [
      Setting(proxies: []), Setting(ready: "False"), Setting(service: ["selector": ["app": "db"]]),
      Setting(service: ["clusterIP": "None"]), Setting(service: ["publishNotReadyAddresses": true]),
      Setting(service: ["ports": [["port": 80, "targetPort": "unknown"]]]),
    ]
    for setting in settings {
      let story = try afterDeletion(setting)
      let written: [StoreKey] = story.committed.flatMap(\.intents).compactMap { intent in
        if case .put(let key, _, _) = intent { key } else { nil }
      }
      #expect(seconds(story) == nil && written == [desired], "\(setting)")
    }
  }
}
