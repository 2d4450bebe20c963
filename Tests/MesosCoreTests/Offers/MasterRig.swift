import Base
import ControllerRuntimeCore
import JSON
import KubeClientCore
import ReconcilerKit

@testable import MesosCore

/// A test fixture with a master and one four-core node, which has just been offered in full to the
/// only framework.
struct MasterRig {
  var master = MesosMaster(defaultImage: "busybox", seed: 1)
  var cache = ControllerCache()
  private(set) var now = WallTime(milliseconds: 0)
  private(set) var statuses: [UInt16] = []
  private var events: [JSONValue] = []
  private var streamID = ""
  private var lastCall: CallID = 0

  init(failoverSeconds: JSONValue = 0) {
    for collection in master.collections { cache.apply(.listed([]), to: collection) }
    resizeNode(to: 4)
    runUntilIdle()
    call("SUBSCRIBE", ["framework_info": ["name": "f", "failover_timeout": failoverSeconds]])
    runUntilIdle()
  }

  /// The body of an ACCEPT call that launches one task on the first offer.
  var acceptBody: JSONValue {
    [
      "offer_ids": [sentEvents("offers").first?["offers"]?[0]?["id"] ?? .null],
      "operations": [["type": "LAUNCH", "launch": ["task_infos": [sampleTask]]]],
      "filters": ["refuse_seconds": 1000],
    ]
  }

  var states: [String] { sentEvents("update").compactMap { $0["status"]?["state"]?.string } }

  func sentEvents(_ kind: String) -> [JSONValue] { events.compactMap { $0[kind] } }

  func pods(in namespace: String) -> [ObservedPod] {
    OffersClusterSnapshot(cache).pods(in: namespace)
  }

  mutating func resizeNode(to cores: Int) {
    let status: JSONValue = [
      "allocatable": ["cpu": .string("\(cores)"), "memory": .string("\(cores)Gi"), "pods": "110"],
      "conditions": [["type": "Ready", "status": "True"]],
    ]
    cache.apply(.changed(["metadata": ["name": "n1"], "status": status]), to: .nodes)
  }

  mutating func setPhase(_ phase: JSONValue) {
    for pod in cache.objects(of: .pods, in: "mesos") {
      cache.apply(.changed(JSONMergePatch.apply(["status": ["phase": phase]], to: pod)), to: .pods)
    }
    runUntilIdle()
  }

  mutating func call(_ type: String, _ body: JSONValue) {
    let id = sentEvents("subscribed").first?["framework_id"] ?? .null
    let call: JSONValue = ["type": .string(type), "framework_id": id, type.lowercased(): body]
    lastCall += 1
    master.receive(Bytes(call.text()), as: lastCall, from: "me", streamID: streamID, now: now)
  }

  mutating func reconcile() -> ReconcileResult {
    let step = master.reconcile(.everything, in: cache, now: now)
    for effect in master.takeEffects() {
      switch effect {
      case .respond(_, let status, _): statuses.append(status)
      case .beginStream(_, let id): streamID = id
      case .send(_, let sent): events += sent
      case .endStream: break
      }
    }
    return step
  }

  /// Applies the master's writes until there are none left. Every pod is bound immediately.
  mutating func runUntilIdle(after seconds: Int64 = 0) {
    now = WallTime(milliseconds: now.milliseconds + seconds * 1000)
    while let (name, writes) = reconcile().plans.min(by: { $0.key < $1.key }) {
      let path = writes[0].path.split(separator: "/").map(String.init)
      let collection: WatchedCollection = path[4] == "pods" ? .pods : .records
      if writes[0].method == "DELETE" {
        cache.apply(
          .removed(collection.objectReference(of: name, in: path[3]).makeObject()), to: collection)
      } else {
        let bound = JSONMergePatch.apply(["spec": ["nodeName": "n1"]], to: writes[0].body)
        cache.apply(.changed(bound), to: collection)
      }
    }
  }
}
