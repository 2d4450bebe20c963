import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// Puts the wanted endpoints of one address family into slices with few writes: slices that must
/// change anyway are filled first, then one that has room, then new ones (KEP-752; k8s.io/
/// endpointslice reconciler).
struct SlicePacking {
  /// kube-controller-manager's `--max-endpoints-per-slice`.
  static let endpointsMax = 100

  /// The Service or the Endpoints to which the slices belong.
  struct Owner {
    let object: StoredObject
    let key: ObjectKey
    /// The labels that the slices inherit.
    let labels: StringMap
    /// The name by which their reconciler knows the slices as its own.
    let manager: String
    /// The group of each pod by its uid, for a Service with `TrafficWeights`.
    var groups: [String: String] = [:]
  }

  typealias Endpoint = DiscoveryV1.Endpoint

  private let owner: Owner
  private let family: String
  private let slices: [StoredObject]
  private let wanted: [EndpointPorts: [Endpoint]]

  init(
    _ owner: Owner, family: String, slices: [StoredObject],
    wanted: [EndpointPorts: [Endpoint]]
  ) {
    self.owner = owner
    self.family = family
    self.slices = slices
    self.wanted = wanted
  }

  /// One slice as it is and as it is to be.
  private struct Draft {
    let old: StoredObject
    var endpoints: [Endpoint]
    /// Its content changes, not only what it says of the Service.
    var isChanged: Bool
  }

  /// Each writes one slice; none relies on another.
  func steps(random: inout PRNG) -> [Step] {
    var groups: [EndpointPorts: [StoredObject]] = [:]
    for slice in slices {
      groups[Self.ports(of: slice), default: []].append(slice)
    }
    var sets = Set(wanted.keys).union(groups.keys).sorted()
    // A Service always has a slice, be it empty: who follows slices then knows of it.
    if sets.isEmpty { sets = [EndpointPorts([])] }
    var steps: [Step] = []
    var emptied: [StoredObject] = []
    var unplaced: [(endpoints: [Endpoint], ports: EndpointPorts)] = []
    var isAlone = wanted.isEmpty
    for ports in sets {
      var drafts = self.drafts(groups[ports] ?? [], wanted[ports] ?? [])
      let added = fill(&drafts, with: wanted[ports] ?? [])
      for draft in drafts {
        let keepsPlace = isAlone && draft.endpoints.isEmpty
        if draft.endpoints.isEmpty, !keepsPlace {
          emptied.append(draft.old)
          continue
        }
        isAlone = false
        if let step = update(draft) { steps.append(step) }
      }
      unplaced += added.map { ($0, ports) }
      if isAlone, groups.isEmpty { steps.append(creation([], ports, &random)) }
    }
    // Between a deletion and a creation, a Service that gains a port would refuse at all its ports.
    for (endpoints, ports) in unplaced {
      let refilling = emptied.popLast().map { refill($0, with: endpoints, ports) }
      steps.append(refilling ?? creation(endpoints, ports, &random))
    }
    return steps + emptied.map { Step([.delete($0, DeleteOptions())]) }
  }

  private static func ports(of slice: StoredObject) -> EndpointPorts {
    EndpointPorts(DiscoveryV1.EndpointSlice(slice).ports.compactMap(EndpointPort.init))
  }

  /// Pods on a host's network share an address, and a hand-written endpoint may name no pod.
  private static func identity(of endpoint: Endpoint) -> [String?] {
    [endpoint.targetRef?.uid, endpoint.addresses.first]
  }

  /// What stays where it is, as it is to be.
  private func drafts(_ slices: [StoredObject], _ wanted: [Endpoint]) -> [Draft] {
    var unplaced = Dictionary(wanted.map { (Self.identity(of: $0), $0) }) { first, _ in first }
    return slices.map { slice in
      let present = DiscoveryV1.EndpointSlice(slice).endpoints
      let kept = present.compactMap { unplaced.removeValue(forKey: Self.identity(of: $0)) }
      return Draft(old: slice, endpoints: kept, isChanged: kept != present)
    }
  }

  /// Adds what no draft has; gives what needs new slices.
  private func fill(_ drafts: inout [Draft], with wanted: [Endpoint]) -> [[Endpoint]] {
    let placed = Set(drafts.flatMap { $0.endpoints.map(Self.identity) })
    var rest = wanted.filter { !placed.contains(Self.identity(of: $0)) }[...]
    for place in drafts.indices where drafts[place].isChanged && !rest.isEmpty {
      let room = max(Self.endpointsMax - drafts[place].endpoints.count, 0)
      drafts[place].endpoints += rest.prefix(room)
      rest = rest.dropFirst(room)
    }
    var added: [[Endpoint]] = []
    while rest.count >= Self.endpointsMax {
      added.append(Array(rest.prefix(Self.endpointsMax)))
      rest = rest.dropFirst(Self.endpointsMax)
    }
    guard !rest.isEmpty else { return added }
    // The fullest that takes all of it: slices stay few.
    let fitting = drafts.indices.filter {
      drafts[$0].endpoints.count + rest.count <= Self.endpointsMax
    }
    if let place = fitting.max(by: { drafts[$0].endpoints.count < drafts[$1].endpoints.count }) {
      drafts[place].endpoints += rest
      drafts[place].isChanged = true
    } else {
      added.append(Array(rest))
    }
    return added
  }

  // MARK: - Writes

  private func update(_ draft: Draft) -> Step? {
    var slice = DiscoveryV1.EndpointSlice(draft.old)
    if draft.isChanged { slice.endpoints = draft.endpoints }
    let json = described(slice)
    guard !draft.old.isSame(as: json) else { return nil }
    return Step([.update(from: draft.old, to: json)], guards: [.exists(owner.object)])
  }

  private func refill(
    _ slice: StoredObject, with endpoints: [Endpoint], _ ports: EndpointPorts
  ) -> Step {
    var updated = DiscoveryV1.EndpointSlice(slice)
    (updated.endpoints, updated.ports) = (endpoints, ports.ports.map(\.view))
    return Step([.update(from: slice, to: described(updated))], guards: [.exists(owner.object)])
  }

  private func creation(
    _ endpoints: [Endpoint], _ ports: EndpointPorts, _ random: inout PRNG
  ) -> Step {
    let base = "\(owner.key.name)-"
    var slice = DiscoveryV1.EndpointSlice.empty
    slice.metadata.name = ObjectNames.generated(base, &random)
    slice.metadata.generateName = base
    slice.metadata.namespace = owner.key.namespace
    (slice.addressType, slice.endpoints, slice.ports) = (family, endpoints, ports.ports.map(\.view))
    return Step([.create(.endpointSlice, described(slice))], guards: [.exists(owner.object)])
  }

  /// Returns the slice with its labels, its owner and its groups.
  private func described(_ slice: DiscoveryV1.EndpointSlice) -> JSONObject {
    var slice = slice
    var labels = owner.labels
    labels[EndpointSliceReconciler.managerLabel] = owner.manager
    labels[EndpointSliceReconciler.serviceLabel] = owner.key.name
    let reference = OwnerReference.controller(owner.object, owner.key)
    if slice.metadata.ownerReferences.map(OwnerReference.init) != [reference] {
      slice.json = slice.json.adding(owner: reference)
    }
    if slice.metadata.labels != labels { slice.metadata.labels = labels }
    let groups = groups(in: slice)
    slice.metadata.annotations[EndpointsRecord.groupsAnnotation] = groups
    return slice.json
  }

  private func groups(in slice: DiscoveryV1.EndpointSlice) -> String? {
    guard !owner.groups.isEmpty else { return nil }
    return slice.endpoints.map { owner.groups[$0.targetRef?.uid ?? ""] ?? "" }.joined(
      separator: ",")
  }
}
