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
    let labels: JSONObject
    /// The name by which their reconciler knows the slices as its own.
    let manager: String
    /// The group of each pod by its uid, for a Service with `TrafficWeights`.
    var groups: [String: String] = [:]
  }

  private let owner: Owner
  private let family: String
  private let slices: [StoredObject]
  private let wanted: [EndpointPorts: [JSONObject]]

  init(
    _ owner: Owner, family: String, slices: [StoredObject],
    wanted: [EndpointPorts: [JSONObject]]
  ) {
    self.owner = owner
    self.family = family
    self.slices = slices
    self.wanted = wanted
  }

  /// One slice as it is and as it is to be.
  private struct Draft {
    let old: StoredObject
    var endpoints: [JSONObject]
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
    var unplaced: [(endpoints: [JSONObject], ports: EndpointPorts)] = []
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
    EndpointPorts((slice.json["ports"]?.array ?? []).compactMap(EndpointPort.init))
  }

  /// Pods on a host's network share an address, and a hand-written endpoint may name no pod.
  private static func identity(of endpoint: JSONObject) -> [String?] {
    [endpoint["targetRef"]?["uid"]?.string, endpoint["addresses"]?[0]?.string]
  }

  /// What stays where it is, as it is to be.
  private func drafts(_ slices: [StoredObject], _ wanted: [JSONObject]) -> [Draft] {
    var unplaced = Dictionary(wanted.map { (Self.identity(of: $0), $0) }) { first, _ in first }
    return slices.map { slice in
      let present = (slice.json["endpoints"]?.array ?? []).compactMap(\.object)
      let kept = present.compactMap { unplaced.removeValue(forKey: Self.identity(of: $0)) }
      return Draft(old: slice, endpoints: kept, isChanged: kept != present)
    }
  }

  /// Adds what no draft has; gives what needs new slices.
  private func fill(_ drafts: inout [Draft], with wanted: [JSONObject]) -> [[JSONObject]] {
    let placed = Set(drafts.flatMap { $0.endpoints.map(Self.identity) })
    var rest = wanted.filter { !placed.contains(Self.identity(of: $0)) }[...]
    for place in drafts.indices where drafts[place].isChanged && !rest.isEmpty {
      let room = max(Self.endpointsMax - drafts[place].endpoints.count, 0)
      drafts[place].endpoints += rest.prefix(room)
      rest = rest.dropFirst(room)
    }
    var added: [[JSONObject]] = []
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
    var json = draft.old.json
    if draft.isChanged { json["endpoints"] = .array(draft.endpoints.map(JSONValue.object)) }
    json = described(json)
    guard !draft.old.isSame(as: json) else { return nil }
    return Step([.update(from: draft.old, to: json)], guards: [.exists(owner.object)])
  }

  private func refill(
    _ slice: StoredObject, with endpoints: [JSONObject], _ ports: EndpointPorts
  ) -> Step {
    var json = slice.json
    json["endpoints"] = .array(endpoints.map(JSONValue.object))
    json["ports"] = .array(ports.ports.map(\.json))
    return Step([.update(from: slice, to: described(json))], guards: [.exists(owner.object)])
  }

  private func creation(
    _ endpoints: [JSONObject], _ ports: EndpointPorts, _ random: inout PRNG
  ) -> Step {
    let base = "\(owner.key.name)-"
    var json = JSONObject()
    json["metadata"] = [
      "name": .string(ObjectNames.generated(base, &random)), "generateName": .string(base),
      "namespace": .string(owner.key.namespace),
    ]
    json["addressType"] = .string(family)
    json["endpoints"] = .array(endpoints.map(JSONValue.object))
    json["ports"] = .array(ports.ports.map(\.json))
    return Step([.create(.endpointSlice, described(json))], guards: [.exists(owner.object)])
  }

  /// Gives a slice the labels, the owner and the groups that it is to have.
  private func described(_ json: JSONObject) -> JSONObject {
    var json = json
    var labels = owner.labels
    labels[EndpointSliceReconciler.managerLabel] = .string(owner.manager)
    labels[EndpointSliceReconciler.serviceLabel] = .string(owner.key.name)
    let reference = OwnerReference.controller(owner.object, owner.key)
    if ObjectMeta(of: json).owners != [reference] { json = json.adding(owner: reference) }
    json.edit("metadata") { meta in
      if meta["labels"]?.object != labels { meta["labels"] = .object(labels) }
    }
    json.annotate(EndpointsRecord.groupsAnnotation, groups(in: json))
    return json
  }

  private func groups(in slice: JSONObject) -> String? {
    guard !owner.groups.isEmpty else { return nil }
    let uids = (slice["endpoints"]?.array ?? []).map { $0["targetRef"]?["uid"]?.string ?? "" }
    return uids.map { owner.groups[$0] ?? "" }.joined(separator: ",")
  }
}
