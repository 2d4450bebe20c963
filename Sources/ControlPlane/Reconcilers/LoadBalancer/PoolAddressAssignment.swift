import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// Assigns a Service one address from the pool for each of its IP families.
///
/// An address is allocated by creating its `LoadBalancerAddressRecord` in the transaction that sets
/// the Service's status. So two Services never share an address, and a crash never leaks one.
struct PoolAddressAssignment {
  let service: LoadBalancerService
  let pool: AddressPool
  let view: ClusterView

  private struct AllocationFailure: Error {
    let state: Condition

    init(_ reason: String, _ message: String) { state = .balancerFailed(reason, message) }
  }

  func plan(at now: WallTime) -> ReconcilePlan {
    var addresses: [IPAddress] = []
    var failures: [AllocationFailure] = []
    for family in families {
      do { addresses.append(try chooseAddress(of: family)) } catch {
        failures.append(error)
        // An invalid `loadBalancerIP` must not make a Service lose its current address.
        if let current = currentAddress(family) { addresses.append(current) }
      }
    }
    let records = addresses.map {
      (address: $0, record: view.balancerRecord(at: $0) ?? newRecord($0))
    }
    let claims: [WriteIntent] = records.filter { view.balancerRecord(at: $0.address) == nil }.map {
      .put(.balancer("\($0.address)"), $0.record.json, from: nil)
    }
    let state = failures.first?.state ?? readyCondition(of: records)
    return service.planStatus(addresses.map(\.ingressEntry), state, with: claims, at: now)
  }

  /// The families to allocate. A PreferDualStack Service gets only those that the pool has.
  private var families: [IPFamily] {
    let offered = service.families.filter { pool.hasAddresses($0) || currentAddress($0) != nil }
    return service.spec.ipFamilyPolicy == "PreferDualStack" && !offered.isEmpty
      ? offered : service.families
  }

  private func currentAddress(_ family: IPFamily) -> IPAddress? {
    service.addresses.first {
      $0.family == family && view.balancerRecord(at: $0)?.service == service.name
    }
  }

  private func chooseAddress(of family: IPFamily) throws(AllocationFailure) -> IPAddress {
    if let requestedAddress = try requestedAddress(), requestedAddress.family == family {
      guard requestedAddress != currentAddress(family),
        let unavailableReason = unavailableReason(to: requestedAddress)
      else { return requestedAddress }
      throw AllocationFailure(
        "AddressUnavailable", "its loadBalancerIP \(requestedAddress) \(unavailableReason)")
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
    let seed = CRC32C.checksum(Bytes("\(service.name)"))
    let free = pool.pickFreeAddress(family, seed: seed) { unavailableReason(to: $0) == nil }
    guard let free else {
      throw AllocationFailure(
        "PoolExhausted", "every \(family) address in the load balancer pool is in use")
    }
    return free
  }

  private func requestedAddress() throws(AllocationFailure) -> IPAddress? {
    let text = service.spec.loadBalancerIP
    guard !text.isEmpty else { return nil }
    guard let address = IPAddress(text), families.contains(address.family) else {
      let expected = families.map(\.description).joined(separator: " or ")
      throw AllocationFailure(
        "AddressUnavailable",
        "its loadBalancerIP \(text.prefix(64)) is not a valid \(expected) address")
    }
    return address
  }

  private func unavailableReason(to address: IPAddress) -> String? {
    guard pool.contains(address) else { return "is not in the load balancer pool" }
    // An address that is still allocated to this Service counts too, as it is about to be freed.
    if let record = view.balancerRecord(at: address) {
      return "is in use by the Service \(record.service)"
    }
    let node = view.objects(.node).first { NodeRecord($0.json).addresses.contains(address) }
    return node.map { "is the address of node/\($0.meta.name)" }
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
    let unreachable = records.first {
      $0.record.nodes.isEmpty
        && !AddressAnnouncerPlanner.isAdvertised($0.address, of: service, in: view)
    }
    guard let unannounced = unreachable?.address else {
      let parts = records.map { address, record in
        record.nodes.first.map { "node/\($0) announces \(address)" } ?? "BGP advertises \(address)"
      }
      return .balancerReady("Announced", parts.joined(separator: ", "))
    }
    let nodes = service.isLocal ? "no node that runs an endpoint of the Service" : "no node"
    return .balancerPending(
      "NotAnnounced", "\(nodes) is available to announce the address \(unannounced)")
  }
}
