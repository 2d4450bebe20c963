import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// Packs the desired endpoints of one address family into slices with few writes: it fills slices
/// that must change anyway, then one with spare capacity, and then creates new ones (KEP-752;
/// k8s.io/endpointslice reconciler).
struct EndpointSlicePacker {
  /// kube-controller-manager's `--max-endpoints-per-slice`.
  static let endpointsMax = 100

  struct SliceOwner {
    let object: StoredObject
    let key: ObjectKey
    /// The labels that the slices inherit.
    let labels: StringMap
    /// The value of the managed-by label, which identifies the slices' reconciler.
    let manager: String
    /// Each pod's value of the label that the Service's `TrafficWeights` refer to, by pod uid.
    var groups: [String: String] = [:]
  }

  typealias Endpoint = DiscoveryV1.Endpoint

  let owner: SliceOwner
  let family: String
  let slices: [StoredObject]
  let desired: [EndpointPorts: [Endpoint]]

  private struct SliceUpdate {
    let old: StoredObject
    var endpoints: [Endpoint]
    /// Whether the endpoints change, not only the metadata.
    var isChanged: Bool
  }

  /// Returns independent steps, each of which writes one slice.
  func sliceWriteSteps(random: inout PRNG) -> [WriteStep] {
    let groups = Dictionary(grouping: slices, by: Self.ports)
    var sets = Set(desired.keys).union(groups.keys).sorted()
    // A Service always has at least one slice, even an empty one, so that clients that watch slices
    // see it.
    if sets.isEmpty { sets = [EndpointPorts([])] }
    var steps: [WriteStep] = []
    var emptied: [StoredObject] = []
    var unplaced: [(endpoints: [Endpoint], ports: EndpointPorts)] = []
    var needsPlaceholder = desired.isEmpty
    for ports in sets {
      var updates = self.makeSliceUpdates(groups[ports] ?? [], desired[ports] ?? [])
      let added = addMissingEndpoints(&updates, with: desired[ports] ?? [])
      for update in updates {
        let isPlaceholder = needsPlaceholder && update.endpoints.isEmpty
        if update.endpoints.isEmpty, !isPlaceholder {
          emptied.append(update.old)
          continue
        }
        needsPlaceholder = false
        if let step = updateStep(update) { steps.append(step) }
      }
      unplaced += added.map { ($0, ports) }
      if needsPlaceholder, groups.isEmpty { steps.append(createStep([], ports, &random)) }
    }
    // Reuse emptied slices instead of deleting and creating them. Otherwise a Service that gains a
    // port would briefly reject connections on all ports.
    for (endpoints, ports) in unplaced {
      let refilling = emptied.popLast().map { replaceEndpointsStep($0, with: endpoints, ports) }
      steps.append(refilling ?? createStep(endpoints, ports, &random))
    }
    return steps + emptied.map { WriteStep([.delete($0)]) }
  }

  private static func ports(of slice: StoredObject) -> EndpointPorts {
    EndpointPorts(DiscoveryV1.EndpointSlice(slice).ports.compactMap(EndpointPort.init))
  }

  /// Identifies an endpoint. Host-network pods share an address, and a manually created endpoint
  /// may have no pod.
  private struct Identity: Hashable {
    let podUID: String?
    let address: String?

    init(of endpoint: Endpoint) {
      (podUID, address) = (endpoint.targetRef?.uid, endpoint.addresses.first)
    }
  }

  /// Returns each slice with only its still desired endpoints, in their updated form.
  private func makeSliceUpdates(_ slices: [StoredObject], _ desired: [Endpoint]) -> [SliceUpdate] {
    var unplaced = Dictionary(desired.map { (Identity(of: $0), $0) }) { first, _ in first }
    return slices.map { slice in
      let current = DiscoveryV1.EndpointSlice(slice).endpoints
      let retained = current.compactMap { unplaced.removeValue(forKey: Identity(of: $0)) }
      return SliceUpdate(old: slice, endpoints: retained, isChanged: retained != current)
    }
  }

  /// Adds the missing endpoints to the existing slices. Returns those that do not fit, as one list
  /// for each new slice.
  private func addMissingEndpoints(_ updates: inout [SliceUpdate], with desired: [Endpoint])
    -> [[Endpoint]]
  {
    let placed = Set(updates.flatMap { $0.endpoints.map(Identity.init) })
    var rest = desired.filter { !placed.contains(Identity(of: $0)) }[...]
    for index in updates.indices where updates[index].isChanged && !rest.isEmpty {
      let capacity = max(Self.endpointsMax - updates[index].endpoints.count, 0)
      updates[index].endpoints += rest.prefix(capacity)
      rest = rest.dropFirst(capacity)
    }
    var added: [[Endpoint]] = []
    while rest.count >= Self.endpointsMax {
      added.append(Array(rest.prefix(Self.endpointsMax)))
      rest = rest.dropFirst(Self.endpointsMax)
    }
    guard !rest.isEmpty else { return added }
    // Use the fullest slice that fits all remaining endpoints, to keep the number of slices low.
    let fitting = updates.indices.filter {
      updates[$0].endpoints.count + rest.count <= Self.endpointsMax
    }
    if let index = fitting.max(by: { updates[$0].endpoints.count < updates[$1].endpoints.count }) {
      updates[index].endpoints += rest
      updates[index].isChanged = true
    } else {
      added.append(Array(rest))
    }
    return added
  }

  // MARK: - Writes

  private func updateStep(_ update: SliceUpdate) -> WriteStep? {
    var slice = DiscoveryV1.EndpointSlice(update.old)
    let changesCount = update.isChanged && update.endpoints.count != slice.endpoints.count
    if update.isChanged { slice.endpoints = update.endpoints }
    let json = addingMetadata(slice)
    guard changesCount || !update.old.isEquivalent(to: json) else { return nil }
    return WriteStep([.update(from: update.old, to: json)], guards: [.exists(owner.object)])
  }

  private func replaceEndpointsStep(
    _ slice: StoredObject, with endpoints: [Endpoint], _ ports: EndpointPorts
  ) -> WriteStep {
    var updated = DiscoveryV1.EndpointSlice(slice)
    (updated.endpoints, updated.ports) = (endpoints, ports.ports.map(\.view))
    return WriteStep(
      [.update(from: slice, to: addingMetadata(updated))], guards: [.exists(owner.object)])
  }

  private func createStep(
    _ endpoints: [Endpoint], _ ports: EndpointPorts, _ random: inout PRNG
  ) -> WriteStep {
    let base = "\(owner.key.name)-"
    var slice = DiscoveryV1.EndpointSlice.empty
    slice.metadata.name = ObjectNameGenerator.generateName(base, &random)
    slice.metadata.generateName = base
    slice.metadata.namespace = owner.key.namespace
    (slice.addressType, slice.endpoints, slice.ports) = (family, endpoints, ports.ports.map(\.view))
    return WriteStep(
      [.create(.endpointSlice, addingMetadata(slice))], guards: [.exists(owner.object)])
  }

  private func addingMetadata(_ slice: DiscoveryV1.EndpointSlice) -> JSONObject {
    var slice = slice
    var labels = owner.labels
    labels[EndpointSliceReconciler.managerLabel] = owner.manager
    labels[EndpointSliceReconciler.serviceLabel] = owner.key.name
    let reference = OwnerReference.controller(owner.object, owner.key)
    if slice.metadata.ownerReferences.map(OwnerReference.init) != [reference] {
      slice.json = slice.json.addingReference(owner: reference)
    }
    if slice.metadata.labels != labels { slice.metadata.labels = labels }
    let groups = trafficGroupsAnnotation(in: slice)
    slice.metadata.annotations[EndpointsRecord.groupsAnnotation] = groups
    return slice.json
  }

  private func trafficGroupsAnnotation(in slice: DiscoveryV1.EndpointSlice) -> String? {
    guard !owner.groups.isEmpty else { return nil }
    return slice.endpoints.map { owner.groups[$0.targetRef?.uid ?? ""] ?? "" }.joined(
      separator: ",")
  }
}
