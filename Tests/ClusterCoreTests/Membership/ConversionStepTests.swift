import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Testing

@testable import ClusterCore
@testable import Simulator

private typealias Hosts = MembershipHosts

/// A single-host cluster with two nodes, whose store and processes are scripted.
private struct Conversion {
  let hosts: Hosts
  let old: ClusterPlan
  let new: ClusterPlan

  init(
    isRunning: Bool = true, failingAt failure: String = "process.checkVersions",
    objects: [StoredObject] = []
  ) throws {
    hosts = try Hosts(.empty)
    old = ClusterPlan(
      token: "single", members: [.init(name: "s1", clientPort: 12379, peerPort: 12380)],
      nodes: ["n1", "n2"])
    new = old.assigned(to: Host(name: "n1", address: Hosts.address(1), roles: .all))
    hosts.cluster[file: Hosts.directory.clusterFile] = old.encoded
    hosts.cluster.script = { effect, state in
      if effect.name == failure { throw CommandError("injected failure") }
      switch effect {
      case .process(.read(let names)):
        state.isSupervised = isRunning
        for name in names {
          state.processes[name] = HostProcess(pid: name == "s1" ? 1 : 2, startTicks: 0)
        }
      case .store(.listObjects): state.store.objects = ClusterView(objects)
      default: return false
      }
      return true
    }
  }

  func run(fixedFlags: [String] = []) -> String {
    hosts.cluster.failure(of: HostSetup.convert(old, to: new, fixedFlags: fixedFlags))
  }

  var isUntouched: Bool {
    hosts[0].files.plan?.membership == nil && !hosts.cluster.names.contains("process.terminate")
  }
}

@Suite struct `The steps of a conversion` {
  @Test func `a stopped cluster and a fixed flag are refused`() throws {
    let (stopped, running) = (try Conversion(isRunning: false), try Conversion())
    #expect(stopped.run().contains("run 'keelson up' first"))
    #expect(!stopped.hosts.cluster.names.contains("store.listObjects"))
    #expect(running.run(fixedFlags: ["pki"]).contains("--pki cannot be changed"))
    #expect(stopped.isUntouched && running.isUntouched)
  }

  @Test(arguments: ["n1", "n2"])
  func `only the pods of a node that is deleted prevent a conversion`(
    node: String
  ) throws {
    let pod: JSONValue = [
      "apiVersion": "v1", "kind": "Pod", "metadata": ["namespace": "default", "name": "web"],
      "spec": ["nodeName": .string(node)],
    ]
    let key = StoreKey.object(ObjectKey(.pod, namespace: "default", name: "web")).bytes
    let conversion = try Conversion(objects: [
      StoredObject(decoding: KeyValue(key: key, value: Bytes(pod.text())))
    ])
    #expect(conversion.run().contains(node == "n2" ? "kubectl drain n2" : "injected"))
    #expect(conversion.isUntouched == (node == "n2"))
  }

  @Test func `a volume on a node that is deleted prevents a conversion`() throws {
    let volume: JSONValue = [
      "apiVersion": "v1", "kind": "PersistentVolume",
      "metadata": ["name": "data", "annotations": ["keelson.dev/node": "n2"]],
      "spec": ["claimRef": ["namespace": "default", "name": "data"]], "status": ["phase": "Bound"],
    ]
    let key = StoreKey.object(ObjectKey(.persistentVolume, name: "data")).bytes
    let conversion = try Conversion(objects: [
      StoredObject(decoding: KeyValue(key: key, value: Bytes(volume.text())))
    ])
    #expect(conversion.run().contains("n2 has the volumes of the PVCs default/data"))
    #expect(conversion.isUntouched)
  }

  @Test(arguments: ["network.checkSupport", "network.preflight", "network.checkAPIPortUnused"])
  func `a failed check stops nothing`(check: String) throws {
    let conversion = try Conversion(failingAt: check)
    #expect(conversion.run().contains("injected"))
    #expect(conversion.isUntouched)
  }

  @Test(arguments: ["data.copyStore", "keys.createCAs", "process.checkVersions"])
  func `the old members' data outlives every failure before the new cluster runs`(failure: String)
    throws
  {
    let conversion = try Conversion(failingAt: failure)
    let data = Hosts.directory.dataPath(of: "s1")
    conversion.hosts.cluster[file: data] = Bytes("data")
    #expect(conversion.run().contains("injected"))
    #expect(conversion.hosts.cluster[file: data] != nil)
    #expect(
      (conversion.hosts[0].files.plan?.membership != nil) == (failure == "process.checkVersions"))
  }

  @Test func `the store is copied after its clients have stopped, and before its members do`()
    throws
  {
    let conversion = try Conversion()
    _ = conversion.run()
    let events = conversion.hosts.cluster.effects.compactMap { effect -> String? in
      switch effect {
      case .data(.copyStore): "copy"
      case .process(.terminate(let processes, _)):
        processes.first.map { $0.pid == 1 ? "member" : "client" }
      default: nil
      }
    }
    #expect(events.first == "client")
    #expect(Array(events.drop { $0 == "client" }) == ["copy", "member"])
  }
}
