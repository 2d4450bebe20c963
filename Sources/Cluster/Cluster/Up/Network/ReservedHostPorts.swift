import AddOnBundles
import Base
import ClusterCore
import CommandKit
import Daemons
import JSON
import Objects
import ReconcilerKit
import Reconcilers
import Registry
import StoreClient

/// Records the ports of this host's processes in a ConfigMap, so that no LoadBalancer Service on
/// the nodes' addresses gets one of them.
enum ReservedHostPorts {
  static func publish(to store: StoreClientFactory) async throws {
    let plan = store.plan
    guard plan.roles.contains(.controlPlane), plan.controllerFlags[BalancerFlags.pool] == "nodes"
    else { return }
    let access = DirectObjectClient(client: try store.client())
    let key = ObjectKey(
      .configMap, namespace: ReservedPorts.namespace,
      name: ReservedPorts.namePrefix + (plan.membership?.host.name ?? "local"))
    // A write also conflicts with a change of the namespace, such as its first labels.
    while true {
      let view = try await access.readView(of: [key, ObjectKey(.namespace, name: key.namespace)])
      var json = view[key]?.json ?? JSONObject()
      json.editMember("metadata") {
        ($0["name"], $0["namespace"]) = (.string(key.name), .string(key.namespace))
      }
      json["data"] = .object(ports(of: plan, in: store.directory))
      guard json != view[key]?.json else { break }
      let intent: WriteIntent =
        view[key].map { .update(from: $0, to: json) } ?? .create(.configMap, json)
      if try await access.commit(WriteStep([intent]), in: view) { break }
    }
    await access.client.close()
  }

  private static func ports(of plan: ClusterPlan, in directory: ClusterDirectory) -> JSONObject {
    var listeners = plan.listeners
    if let address = plan.routableAddress(in: directory) {
      for member in plan.members {
        listeners += member.ports(at: address).map { (process: member.name, port: $0) }
      }
    }
    for (host, _) in AddOnHostFiles.enabledAddOns(plan, in: directory) {
      guard let port = try? host.readInstallation()?.port, port != 0 else { continue }
      listeners.append((host.processName, port))
    }
    var ports = JSONObject()
    for (process, port) in listeners { ports["\(port)"] = .string(process) }
    return ports
  }
}
