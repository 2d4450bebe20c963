import Base
public import EtcdAPI
import JSON
public import NetworkModel
import NodeAgentCore
import Objects

/// The keys of one node in the store.
public struct StoredNode: Sendable {
  public private(set) var health: NodeHealth
  private let keys: NodeStoreKeys
  private let entries: [KeyValue]

  /// Only a cluster that runs as root is expected to run containers.
  public init(_ name: String, entries: [KeyValue], isRoot: Bool) {
    let keys = NodeStoreKeys(node: name)
    (self.keys, self.entries) = (keys, entries)
    health = NodeHealth(name: name, hasHeartbeat: entries.contains { $0.key == keys.heartbeat })
    let report = value(of: keys.actualNode)
    let usesContainers =
      report?["isolation"]?["runtime"]?.string == RuntimeClass.containers.rawValue
    for condition in report?["status"]?["conditions"]?.array ?? [] {
      let type = condition["type"]?.string ?? ""
      switch (type, condition["status"]?.string) {
      case ("Ready", "False"):
        health.notReady = condition["message"]?.string ?? "no reason given"
        health.isShuttingDown = health.notReady == NodeReport.shutdownMessage
      case (NodeReport.containersUnavailableCondition, "True") where usesContainers && isRoot:
        health.containerFailure = condition["message"]?.string
      case (_, "True") where health.hasHeartbeat && PressureCondition(rawValue: type) != nil:
        health.pressures.append(type)
      default: break
      }
    }
    let kubelet = report?["status"]?["nodeInfo"]?["kubeletVersion"]?.string ?? ""
    health.version = KubernetesVersion.productVersion(in: kubelet) ?? ""
  }

  /// The port on which the node agent serves logs, or nil if it reports none.
  public var port: Int64? {
    value(of: keys.actualNode)?["status"]?["daemonEndpoints"]?["kubeletEndpoint"]?["Port"]?.int64
  }

  public var proxyReport: ProxyReport? {
    value(of: ProxyReport.storeKey(keys.node))?.object.map(ProxyReport.init)
  }

  /// The heartbeat, the readiness and the number of pods, for `keelson status`.
  public var text: String {
    var desired = Set(entries.compactMap { $0.key.text.removingPrefix(keys.desiredPods.text) })
    var running = 0
    for entry in entries where entry.key.hasPrefix(keys.actualPods) {
      let pod = try? JSONValue(parsing: entry.value)
      if pod?["status"]?["phase"] == "Running" { running += 1 }
      if pod?["staticPod"] != nil {
        desired.insert(entry.key.dropFirst(keys.actualPods.count).text)
      }
    }
    let readiness = health.notReady.map { "not ready: \($0), " } ?? ""
    return (health.hasHeartbeat ? "heartbeat, \(readiness)" : "no heartbeat, ")
      + "\(running) of \(desired.count) pods running"
  }

  private func value(of key: Bytes) -> JSONValue? {
    entries.first { $0.key == key }.flatMap { try? JSONValue(parsing: $0.value) }
  }
}
