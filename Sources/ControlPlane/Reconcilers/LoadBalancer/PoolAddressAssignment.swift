import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// Assigns a Service one address from the pool for each of its IP families.
///
/// An address is allocated by writing its `LoadBalancerAddressRecord` in the transaction that sets
/// the Service's status. So two Services have the same address only if `SharedAddress` allows it,
/// and a crash never leaks one.
struct PoolAddressAssignment {
  let service: LoadBalancerService
  let pool: AddressPool
  let view: ClusterView
  /// Whether the Service keeps its addresses although `loadBalancerIPs` requests others.
  private let ignoresAnnotation: Bool

  private static let ignoredAnnotationNote =
    "; the annotation loadBalancerIPs has no effect, because an earlier release assigned the IP; "
    + "to apply it, remove it and add it again"

  private struct AllocationFailure: Error {
    let state: Condition

    init(_ reason: String, _ message: String) { state = .balancerFailed(reason, message) }
  }

  init(service: LoadBalancerService, pool: AddressPool, view: ClusterView) {
    (self.service, self.pool, self.view) = (service, pool, view)
    ignoresAnnotation = service.addresses.compactMap(view.balancerRecord).contains {
      !service.ignoredRequest(in: $0).isEmpty
    }
  }

  func plan(at now: WallTime) -> ReconcilePlan {
    if let revision = requiredCacheRevision, view.syncedRevision < revision {
      return .waiting(for: revision)
    }
    var addresses: [IPAddress] = []
    var failures: [AllocationFailure] = []
    for family in families {
      do { addresses.append(try chooseAddress(of: family)) } catch {
        failures.append(error)
        // An invalid `loadBalancerIP` must not make a Service lose its current address.
        if let current = currentAddress(family) { addresses.append(current) }
      }
    }
    let records = addresses.map { (address: $0, record: record(assigning: $0)) }
    var (claims, guards) = ([WriteIntent](), [StepPrecondition]())
    for (address, record) in records where !isAssigned(address) {
      let key = StoreKey.balancer("\(address)")
      let stored = view.balancerRecord(at: address) == nil ? nil : view[key]
      claims.append(.put(key, record.json, from: stored))
      // A write that changes nothing is not compared, and the record may still list this Service.
      if let stored { guards.append(.unchanged(stored)) }
    }
    let state = failures.first?.state ?? readyCondition(of: records)
    var plan = service.planStatus(addresses.map(\.ingressEntry), state, with: claims, at: now)
    for index in plan.steps.indices { plan.steps[index].preconditions += guards }
    return plan
  }

  /// The revision that the cache must reach before the Service may join others on an address. A
  /// record may arrive before the status that was written with it, which would hide a member.
  private var requiredCacheRevision: Int64? {
    guard !service.sharingKey.isEmpty else { return nil }
    let requested = addressRequest.texts.prefix(2).compactMap { IPAddress($0) }
    let isUnassigned = families.contains { currentAddress($0) == nil }
    let candidates = requested + service.addresses + (isUnassigned ? namespaceAddresses : [])
    return candidates.filter { !isAssigned($0) }
      .compactMap { view[.balancer("\($0)")]?.modRevision }.max()
  }

  /// The addresses whose owner is in the Service's namespace.
  private var namespaceAddresses: [IPAddress] {
    view.objects(in: .network).compactMap { stored in
      guard case .balancer(let name) = stored.key,
        LoadBalancerAddressRecord(stored.json)?.service.namespace == service.name.namespace
      else { return nil }
      return IPAddress(name)
    }
  }

  private func sharing(of address: IPAddress) -> SharedAddress? {
    view.balancerRecord(at: address).map { SharedAddress(address, record: $0, in: view) }
  }

  private func isAssigned(_ address: IPAddress) -> Bool {
    service.addresses.contains(address)
      && view.balancerRecord(at: address)?.services.contains(service.name) == true
  }

  /// The families to allocate. A PreferDualStack Service gets only those that the pool has.
  private var families: [IPFamily] {
    let offered = service.families.filter { pool.hasAddresses($0) || currentAddress($0) != nil }
    return service.spec.ipFamilyPolicy == "PreferDualStack" && !offered.isEmpty
      ? offered : service.families
  }

  /// Returns the address that the Service has and may keep.
  private func currentAddress(_ family: IPFamily) -> IPAddress? {
    service.addresses.first {
      $0.family == family && isAssigned($0) && sharing(of: $0)?.conflict(for: service) == nil
    }
  }

  private func chooseAddress(of family: IPFamily) throws(AllocationFailure) -> IPAddress {
    if let requestedAddress = try requestedAddresses().first(of: family) {
      guard requestedAddress != currentAddress(family),
        let unavailableReason = unavailableReason(to: requestedAddress)
      else { return requestedAddress }
      throw AllocationFailure(
        "AddressUnavailable",
        "its \(addressRequest.source) \(requestedAddress) \(unavailableReason)")
    }
    if let current = currentAddress(family) { return current }
    // Keep an unallocated address in the status: another controller may have assigned it, or its
    // allocation was removed manually.
    if let existing = service.addresses.first(of: family), unavailableReason(to: existing) == nil {
      return existing
    }
    guard pool.hasAddresses(family) else {
      throw AllocationFailure("NoPool", "the load balancer pool has no \(family) addresses")
    }
    if let shared = shareableAddress(of: family) { return shared }
    // Services with the same key that are created together pick the same address, so that one of
    // the writes fails and that Service then shares the address.
    let key = service.metalLB.sharingKey
    let seed = CRC32C.checksum(
      Bytes(key.isEmpty ? "\(service.name)" : "\(service.name.namespace) \(key)"))
    let free = pool.pickFreeAddress(family, seed: seed) {
      view.balancerRecord(at: $0) == nil && unavailableReason(to: $0) == nil
    }
    guard let free else {
      throw AllocationFailure(
        "PoolExhausted", "every \(family) address in the load balancer pool is in use")
    }
    return free
  }

  /// Returns an address of the Service's namespace that it can share. It gets an address of another
  /// namespace only on request, because that namespace can withdraw it.
  private func shareableAddress(of family: IPFamily) -> IPAddress? {
    guard !service.sharingKey.isEmpty else { return nil }
    return namespaceAddresses.first {
      $0.family == family
        && sharing(of: $0)?.members.first?.name.namespace == service.name.namespace
        && unavailableReason(to: $0) == nil
    }
  }

  /// The requested IPs, which may be invalid, and the name of the setting that has them.
  private var addressRequest: (texts: [String], source: String) {
    let (listed, field) = (service.metalLB.addresses, service.spec.loadBalancerIP)
    guard listed.isEmpty || ignoresAnnotation else { return (listed, "loadBalancerIPs entry") }
    return (field.isEmpty ? [] : [field], "loadBalancerIP")
  }

  private func requestedAddresses() throws(AllocationFailure) -> [IPAddress] {
    let (texts, source) = addressRequest
    var addresses: [IPAddress] = []
    for text in texts {
      guard let address = IPAddress(text), families.contains(address.family) else {
        let expected = families.map(\.description).joined(separator: " or ")
        throw AllocationFailure(
          "AddressUnavailable",
          "its \(source) \(text.truncated(bytesMax: 64)) is not a valid \(expected) address")
      }
      guard addresses.first(of: address.family) == nil else {
        throw AllocationFailure(
          "AddressUnavailable",
          "its annotation loadBalancerIPs has more than one \(address.family) address")
      }
      addresses.append(address)
    }
    let field = service.spec.loadBalancerIP
    guard field.isEmpty || IPAddress(field).map(addresses.contains) == true else {
      throw AllocationFailure(
        "AddressUnavailable",
        "its loadBalancerIP is not in its annotation loadBalancerIPs; remove one of them")
    }
    return addresses
  }

  private func unavailableReason(to address: IPAddress) -> String? {
    guard pool.contains(address) else { return "is not in the load balancer pool" }
    if let record = view.balancerRecord(at: address) {
      let shared = SharedAddress(address, record: record, in: view)
      // An address without members counts as in use until its record is deleted.
      guard !shared.members.isEmpty else { return "is in use by the Service \(record.service)" }
      return shared.conflict(for: service)
    }
    let node = view.objects(.node).first { NodeRecord($0.json).addresses.contains(address) }
    return node.map { "is the address of node/\($0.meta.name)" }
  }

  /// Returns the record of an address, with this Service among its members.
  private func record(assigning address: IPAddress) -> LoadBalancerAddressRecord {
    guard var record = view.balancerRecord(at: address) else { return newRecord(address) }
    guard !isAssigned(address) else { return record }
    let members = SharedAddress(address, record: record, in: view).members
    record.assign(to: members.map(\.name) + [service.name])
    return record
  }

  /// Creates the record for an address. Nodes detect outdated records by `term`, so it starts at a
  /// recent store revision. That exceeds any earlier term, because each increment needs a write.
  private func newRecord(_ address: IPAddress) -> LoadBalancerAddressRecord {
    let revision = view.objects(in: .network).map(\.modRevision).reduce(
      service.object.modRevision, max)
    var record = LoadBalancerAddressRecord(service: service.name, term: revision)
    record.selectNodes(
      address, among: AddressAnnouncerPlanner.eligibleNodes(to: address, of: service, in: view))
    return record
  }

  private func readyCondition(of records: [(address: IPAddress, record: LoadBalancerAddressRecord)])
    -> Condition
  {
    let note = ignoresAnnotation ? Self.ignoredAnnotationNote : ""
    let unreachable = records.first {
      $0.record.nodes.isEmpty
        && !AddressAnnouncerPlanner.isAdvertised($0.address, of: service, in: view)
    }
    guard let unannounced = unreachable?.address else {
      let parts = records.map { address, record in
        record.nodes.first.map { "node/\($0) announces \(address)" } ?? "BGP advertises \(address)"
      }
      return service.readyCondition("Announced", parts.joined(separator: ", ") + note)
    }
    let nodes = service.isLocal ? "no node that runs an endpoint of the Service" : "no node"
    return .balancerPending(
      "NotAnnounced", "\(nodes) is available to announce the address \(unannounced)\(note)")
  }
}
