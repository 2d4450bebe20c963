import AddOnBundles
import Base
import JSON
import KubeClientCore
import Objects
import ReconcilerKit
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `Retiring and resetting in unusual states` {
  private let hosts: InventoryCluster
  private var cluster: TestCluster { hosts.cluster }

  init() throws { hosts = try InventoryCluster() }

  @Test func `a report without an inventory does not count as a host without data`() throws {
    hosts[items: 4] = [.image("app:1")]
    hosts.runsRecipients = false
    hosts.editReport = { name, report in
      guard name == "h4", var object = report?.json.object else { return }
      object["inventory"] = nil
      report = HostHealth(.object(object))
    }
    try? hosts.retire(4)
    #expect(hosts.isMember(4))
  }

  @Test func `a recipient that began to retire during the confirmation is refused`() throws {
    hosts[items: 4] = [.image("app:1")]
    hosts.script = { [unowned hosts] effect, _ in
      if case .data(.confirm) = effect {
        hosts[retirementOf: 3] = HostRetirement(node: "h4", controlPlane: "h0")
      }
      return false
    }
    try? hosts.retire(4, to: "h3")
    #expect(hosts.isMember(4))
  }

  @Test func `an image that appears while there is no other node keeps the host`() throws {
    hosts.cordon(0, 1, 2, 3)
    hosts.script = { [unowned hosts] effect, _ in
      if case .data(.evictPods) = effect { hosts[items: 4] = [.image("app:1")] }
      return false
    }
    try? hosts.retire(4)
    #expect(hosts.isMember(4))
  }

  @Test func `reset refuses while an add-on is stopped but not yet copied`() throws {
    // The real inventory lists an add-on only while addon.json exists, and `serve` deletes it.
    try hosts.setAddOn("acme", on: "h2")
    hosts[retirementOf: 2] = HostRetirement(node: "h3", controlPlane: "h1")
    _ = try? cluster.run(
      HostRemoval(cluster.plan(2)).reset(stoppingPods: [], acceptsDataLoss: false), on: 2)
    #expect(hosts.isMember(2))
  }

  @Test(arguments: [2, 4]) func `reset ignores an ephemeral volume`(host: Int) throws {
    hosts.addVolume(of: "a/tmp", on: "h\(host)")
    hosts.add(.claim("a/tmp", controller: "Pod"))
    try cluster.run(
      HostRemoval(cluster.plan(host)).reset(stoppingPods: [], acceptsDataLoss: false), on: host)
  }

  @Test func `a canceled retirement keeps the host, and nothing more is copied`() throws {
    hosts[retirementOf: 4] = HostRetirement(node: "h1", controlPlane: "h1")
    hosts.cordon(4)
    let cancellation = RetirementRequest("h4", on: try cluster.plan()).cancellation
    try cluster.run(cancellation)
    #expect(hosts.isMember(4) && cluster.store.records.retirements.isEmpty)
    #expect(cluster[object: ObjectKey(.node, name: "h4")]?["spec"]?["unschedulable"] == nil)
    #expect(cluster.failure(of: cancellation).contains("is not being retired"))
  }

  @Test func `a lost retiring host does not block another retirement`() throws {
    hosts[retirementOf: 2] = HostRetirement(node: "h1", controlPlane: "h1")
    hosts[retirementOf: 4] = HostRetirement(node: "h1", controlPlane: "h1")
    hosts[items: 4] = [.image("app:1")]
    cluster.powerOff(2)
    _ = try? hosts.receive(on: 1)
    #expect(hosts[items: 1] == [.image("app:1")])
  }

  @Test func `the registry's volume does not move to a cordoned node`() throws {
    let claim = (AddOn.registrySecret.namespace ?? "") + "/data"
    hosts.addVolume(of: claim, on: "h2")
    hosts.cordon(0, 1)
    try? hosts.retire(2)
    #expect(!["h0", "h1"].contains(hosts.node(of: claim)))
  }

  @Test func `the node with the most free space receives the data`() throws {
    hosts.editReport = { name, report in
      report?.disks = [
        .init(path: "/k", totalBytes: 1 << 40, availableBytes: name == "h3" ? 1 << 39 : 0)
      ]
    }
    hosts.addVolume(of: "a/db", on: "h4")
    try hosts.retire(4)
    #expect(hosts.node(of: "a/db") == "h3")
  }

  @Test func `a cluster directory may be below a directory named pvc-`() throws {
    let fields: JSONValue = [
      "spec": ["local": ["path": "/mnt/pvc-disk/nodes/n1/volumes/pvc-1/data"]]
    ]
    let volume = try InventoryObject(.persistentVolume, "PersistentVolume", "pvc-1", fields).stored
    #expect(LocalVolume(volume).directoryName == "pvc-1")
  }

  @Test func `a volume with a term for each of two nodes is not local`() throws {
    let terms = ["h1", "h2"].map { node -> JSONValue in
      [
        "matchExpressions": [
          ["key": "kubernetes.io/hostname", "operator": "In", "values": [node.json]]
        ]
      ]
    }
    let fields: JSONValue = [
      "spec": ["nodeAffinity": ["required": ["nodeSelectorTerms": .array(terms)]]]
    ]
    #expect(
      LocalVolume(try InventoryObject(.persistentVolume, "PersistentVolume", "v", fields).stored)
        .node == nil)
  }

  @Test func `the summary keeps a backup of a host with many images`() {
    let items = (0..<40).map { HostInventory.Item.image("i\($0)") } + [.init(.backup, "b")]
    #expect(HostInventory(items).summary.items.contains { $0.kind == .backup })
  }

  @Test func `the image of an evicted pod goes to every node, and others only to one`() throws {
    hosts[items: 4] = [.image("i:latest"), .image("unused:1")]
    hosts[items: 1] = [.image("i:latest", digest: "sha256:2")]
    hosts.add(.pod("a/web", on: "h4", controller: "ReplicaSet"))
    try hosts.retire(4, to: "h3")
    #expect((0...3).map { hosts[items: $0].count } == [1, 1, 1, 2])
    #expect(hosts[items: 1] == [.image("i:latest", digest: "sha256:2")])
  }

  @Test func `a cancellation lets pods use a volume whose move was interrupted`() throws {
    hosts[retirementOf: 4] = HostRetirement(node: "h3", controlPlane: "h0")
    hosts.add(try .blockedVolume("pvc-1", on: "h4", claim: "a/db"))
    try hosts.cluster.run(RetirementRequest("h4", on: hosts.cluster.plan()).cancellation)
    #expect(hosts.movedClaims == [["a/db"]] && hosts.node(of: "a/db") == "h4")
  }

  @Test func `after a failed move, the pods can start on the retiring node`() throws {
    hosts.addVolume(of: "a/db", on: "h4")
    hosts.script = { effect, _ in
      if case .data(.moveClaims) = effect { throw CommandError("no space") }
      return false
    }
    #expect(throws: CommandError.self) { try hosts.retire(4) }
    #expect(!hosts.isCordoned(4) && hosts.isMember(4))
  }
}
