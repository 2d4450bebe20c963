import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// Returns whether an ending pod must wait for the proxies, and how far it has left its Services.
struct PodDrain {
  let pod: StoredObject
  let view: ClusterView

  /// The member of a desired pod that holds its stop back.
  static let delayField = "drainSeconds"
  /// The member of a desired pod that lets a node stop a pod which it has itself decided to end.
  static let drainedField = "drained"
  /// The node stops the pod after this time, whatever has become of proxies and reconcilers.
  static let secondsMax: Int64 = 5
  /// Each drain costs a write by every proxy, so larger clusters wait for a fixed time instead.
  private static let acknowledgingNodesMax = 100
  private static let fixedSeconds: Int64 = 1

  /// The longest time that the pod is to wait; nil if waiting would spare no connection.
  var seconds: Int64? {
    guard pod.meta.isBeingDeleted, pod.pod?.isReady == true, isProxied else { return nil }
    return awaitsAcknowledgements ? Self.secondsMax : Self.fixedSeconds
  }

  var isProxied: Bool {
    !view.first(1, of: .proxyReports, where: hasNode).isEmpty && !serviceAddresses.isEmpty
  }

  var awaitsAcknowledgements: Bool { view.count(of: .node) <= Self.acknowledgingNodesMax }

  /// Returns whether the records of all its Services know that it ends.
  ///
  /// A ready pod must be listed as terminating. If it is not listed at all, the record that brings
  /// it in may still be on its way.
  var isRecorded: Bool {
    serviceAddresses.allSatisfy { service, address in
      let states = view.endpointsRecords(of: service).flatMap(\.endpoints)
        .filter { $0.address == address }.map(\.state)
      return !states.contains(.ready) && (!states.isEmpty || pod.pod?.isReady != true)
    }
  }

  /// Returns whether the kernel of every live proxy holds this revision.
  func isAcknowledged(_ revision: Int64) -> Bool {
    view.members(of: .proxyReports).allSatisfy {
      !hasNode($0) || ProxyReport($0.json).acknowledged >= revision
    }
  }

  private func hasNode(_ report: StoredObject) -> Bool {
    guard case .actualProxy(let node) = report.key else { return false }
    return view[ObjectKey(.node, name: node)] != nil
  }

  /// The Services whose proxies drop the pod because it is deleted, once for each address by which
  /// they know it. One that publishes addresses that are not ready keeps the pod until its end, and
  /// one that is deleted keeps its slices.
  private var serviceAddresses: [(service: ServiceName, address: IPAddress)] {
    let addresses = ServicePods.addresses(of: pod).compactMap { IPAddress($0) }
    guard !addresses.isEmpty else { return [] }
    var serviceAddresses: [(service: ServiceName, address: IPAddress)] = []
    for service in view.objects(.service, in: pod.meta.namespace, selecting: pod.meta.labels) {
      guard let pods = ServicePods(service), !pods.publishesNotReady, !service.meta.isBeingDeleted,
        !pods.ports(on: pod).isEmpty
      else { continue }
      let record = ServiceRecord(service.json)
      guard record.isProxied else { continue }
      let name = ServiceName(namespace: pods.key.namespace, name: pods.key.name)
      serviceAddresses += record.clusterIPs.compactMap { addresses.first(of: $0.family) }.map {
        (name, $0)
      }
    }
    return serviceAddresses
  }
}

extension StoredObject {
  /// The pod still runs, but its node has said that it will end it, and that it is not ready.
  var isBeingTerminatedByNode: Bool {
    guard let pod, !pod.isReady, !pod.isTerminal else { return false }
    return CoreV1.Pod(self).status.conditions["DisruptionTarget"]?.reason == "TerminationByKubelet"
  }

  /// The endpoints that a record under `/network/endpoints/` lists.
  var endpoints: [EndpointsRecord.Endpoint] {
    if case .endpoints(_, _, let record?) = networkRecord { record.endpoints } else { [] }
  }
}
