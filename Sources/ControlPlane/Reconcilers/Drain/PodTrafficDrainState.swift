import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// Determines whether a terminating pod must wait for the proxies, and whether it has been removed
/// from its Services.
struct PodTrafficDrainState {
  let pod: StoredObject
  let view: ClusterView

  /// The field of a desired pod that delays stopping it.
  static let delayField = "drainSeconds"
  /// The field of a desired pod that tells an evicting or shutting-down node that draining is done.
  static let drainedField = "drained"
  /// The node stops the pod after this time, regardless of proxies and reconcilers.
  static let secondsMax: Int64 = 5
  /// Clusters with more nodes wait for a fixed time, since each proxy's acknowledgement is a write.
  private static let acknowledgingNodesMax = 100
  private static let fixedSeconds: Int64 = 1

  /// The maximum time that the pod waits, or nil if waiting would not protect any connection.
  var seconds: Int64? {
    guard pod.meta.isBeingDeleted, pod.pod?.isReady == true, isProxied else { return nil }
    return awaitsAcknowledgements ? Self.secondsMax : Self.fixedSeconds
  }

  var isProxied: Bool {
    !view.firstMembers(1, of: .proxyReports, where: reportingNodeExists).isEmpty
      && !serviceAddresses.isEmpty
  }

  var awaitsAcknowledgements: Bool { view.count(of: .node) <= Self.acknowledgingNodesMax }

  /// Whether the endpoints published to the proxies show the pod's termination for all its
  /// Services.
  ///
  /// A ready pod must be listed as terminating. If it is not listed at all, the update that adds it
  /// may not have reached the cache yet.
  var isRecorded: Bool {
    serviceAddresses.allSatisfy { service, address in
      let states = view.endpoints(of: service).filter { $0.address == address }.map(\.state)
      return !states.contains(.ready) && (!states.isEmpty || pod.pod?.isReady != true)
    }
  }

  /// Returns whether every live proxy has applied this revision to its kernel.
  func isAppliedByAllProxies(_ revision: Int64) -> Bool {
    view.members(of: .proxyReports).allSatisfy {
      !reportingNodeExists($0) || ProxyReport($0.json).acknowledged >= revision
    }
  }

  private func reportingNodeExists(_ report: StoredObject) -> Bool {
    guard case .actualProxy(let node) = report.key else { return false }
    return view[ObjectKey(.node, name: node)] != nil
  }

  /// The Services whose proxies stop using the pod when it is deleted, once per pod address.
  /// Excludes Services that publish unready addresses, which use the pod until it exits, and
  /// deleted Services, whose slices no longer change.
  private var serviceAddresses: [(service: ServiceName, address: IPAddress)] {
    let addresses = ServicePods.addresses(of: pod).compactMap { IPAddress($0) }
    guard !addresses.isEmpty else { return [] }
    var serviceAddresses: [(service: ServiceName, address: IPAddress)] = []
    for service in view.objects(.service, in: pod.meta.namespace, selecting: pod.meta.labels) {
      guard let pods = ServicePods(service), !pods.publishesNotReady, !service.meta.isBeingDeleted,
        !pods.resolvePorts(on: pod).isEmpty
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

extension ClusterView {
  /// Returns the endpoints that proxies have for a Service, from all its slices.
  func endpoints(of service: ServiceName) -> [EndpointsRecord.Endpoint] {
    endpointsRecords(of: service).flatMap(\.endpoints)
  }
}

extension StoredObject {
  /// Whether the pod is still running, but its node has reported that it is not ready and will be
  /// terminated.
  var isBeingTerminatedByNode: Bool {
    guard let pod, !pod.isReady, !pod.isTerminal else { return false }
    return CoreV1.Pod(self).status.conditions["DisruptionTarget"]?.reason == "TerminationByKubelet"
  }

  var endpoints: [EndpointsRecord.Endpoint] {
    if case .endpoints(_, _, let record?) = networkRecord { record.endpoints } else { [] }
  }
}
