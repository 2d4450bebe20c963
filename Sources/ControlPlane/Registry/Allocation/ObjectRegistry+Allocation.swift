import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit

extension ObjectRegistry {
  /// Allocates the IP families, addresses and node ports of a new or changed Service, and releases
  /// those that it no longer uses (kube-apiserver registry/core/service/storage). Each is reserved
  /// by its own key in the same Txn, so the store rejects a duplicate. Returns the writes that
  /// follow the Service's.
  ///
  /// Kubernetes writes allocations and Services separately, and must repair leaks. Here only an
  /// unreadable Service can leak one: its allocations are a function of its spec
  /// (`ServiceAllocations`), and every Txn that changes a spec compares the Service and writes
  /// exactly the difference.
  func allocateAddressesAndPorts(
    for key: ObjectKey, _ object: inout JSONObject, replacing old: JSONObject? = nil,
    in view: ClusterView, _ context: inout PlanContext, _ transaction: inout ObjectTransaction
  ) throws(WriteRejection) -> [ObjectTransaction.Write] {
    guard key.kind == .service else { return [] }
    let before = old.map { CoreV1.Service($0).spec } ?? .empty
    let spec = CoreV1.Service(object).spec
    guard old == nil || spec != before || ServiceAllocations.lacksAddress(spec) else { return [] }
    let ranges = serviceRanges.includingServiceCIDRs(in: view)
    var families = ServiceIPFamilyResolver(
      spec, replacing: before, configured: ranges.networks.map(\.family))
    let familyErrors = families.resolveIPFamilies()
    guard familyErrors.isEmpty else { throw .invalid(.service, name: key.name, familyErrors) }
    var allocation = ServiceAllocator(
      ranges: ranges, key: key, spec: families.spec,
      previous: ServiceAllocations(before).excludingOthers(than: key, in: view),
      isNew: old == nil, view: view)
    let errors = try allocation.allocateIntoSpec(&context.random)
    guard errors.isEmpty else { throw .invalid(.service, name: key.name, errors) }
    object[as: CoreV1.Service.self].spec = allocation.spec
    let (allocations, previous) = (ServiceAllocations(allocation.spec), allocation.previous)
    let value: JSONValue = [
      "kind": "Service", "namespace": .string(key.namespace), "name": .string(key.name),
      "uid": object["metadata"]?["uid"] ?? .null,
    ]
    var writes: [ObjectTransaction.Write] = []
    let (oldKeys, newKeys) = (Set(previous.keys), Set(allocations.keys))
    for allocated in allocations.keys where !oldKeys.contains(allocated) {
      transaction.compares.append(.init(key: allocated.bytes, modRevision: 0))
      writes.append(.put(key: allocated, value: Bytes(value.text())))
    }
    for released in previous.keys where !newKeys.contains(released) {
      writes.append(.delete(key: released))
    }
    return writes
  }

  /// Frees a removed Service's addresses and node ports, and deletes its Endpoints.
  func releaseAddressesAndPorts(
    _ object: JSONObject, at serviceKey: ObjectKey, in view: ClusterView,
    into transaction: inout ObjectTransaction
  ) {
    guard serviceKey.kind == .service else { return }
    let held = ServiceAllocations(CoreV1.Service(object).spec)
    for key in held.excludingOthers(than: serviceKey, in: view).keys {
      transaction.writes.append(.delete(key: key))
    }
    // A later Service with this name must not route to the old addresses. The Endpoints are deleted
    // here because a controller could not tell whether manually created Endpoints have lost their
    // Service or are waiting for one.
    let endpoints = ObjectKey(.endpoints, namespace: serviceKey.namespace, name: serviceKey.name)
    transaction.writes.append(.delete(key: .object(endpoints)))
  }
}

/// Allocates the addresses and node ports of one Service.
struct ServiceAllocator {
  let ranges: ServiceRanges
  let key: ObjectKey
  private(set) var spec: CoreV1.ServiceSpec
  let previous: ServiceAllocations
  let isNew: Bool
  let view: ClusterView

  /// Fills in the spec, and returns its validation errors. Throws if a range is exhausted.
  mutating func allocateIntoSpec(_ random: inout PRNG) throws(WriteRejection) -> [FieldError] {
    let errors = try allocateAddresses(&random)
    guard errors.isEmpty else { return errors }
    return try allocateNodePorts(&random)
  }

  // MARK: - Other Services

  private func isAllocated(address: String) -> Bool {
    isReserved(.allocation(.clusterAddress, name: address))
      || [.servicesWithAddress(address), .servicesWithNonCanonicalAddresses].flatMap(allocations)
        .contains {
          $0.addresses.contains(address)
        }
  }

  private func isAllocated(port: Int64) -> Bool {
    isReserved(.allocation(.nodePort, name: String(port)))
      || allocations(in: .servicesWithNodePort(port)).contains { $0.ports.contains(port) }
  }

  private func allocations(in group: IndexedObjectGroup) -> [ServiceAllocations] {
    view.members(of: group).filter { $0.objectKey != key }.map {
      ServiceAllocations(CoreV1.Service($0).spec)
    }
  }

  /// Returns whether an allocation key exists and names another Service.
  private func isReserved(_ allocation: StoreKey) -> Bool {
    view.holder(of: allocation).map { $0 != key } ?? false
  }

  // MARK: - Addresses

  /// Validates the requested addresses, and allocates one for each remaining family.
  private mutating func allocateAddresses(_ random: inout PRNG) throws(WriteRejection)
    -> [FieldError]
  {
    let read = ServiceSpecFields(spec.json)
    guard read.needsAddress, !read.isHeadless else { return [] }
    var addresses = spec.clusterIPs
    for (index, family) in spec.ipFamilies.enumerated() {
      // A Service may retain an address of a family that the cluster no longer has.
      let networks = IPFamily(rawValue: family).map(ranges.addressRanges(of:)) ?? []
      guard !networks.isEmpty else { continue }
      if index >= addresses.count {
        var free: String?
        for range in networks where free == nil {
          free = ServiceRanges.findFreeAddress(in: range, isDefault: range == networks[0], &random)
          {
            isAllocated(address: $0)
              || [ranges.apiServerAddress, ranges.nameServerAddress].contains($0)
          }
        }
        guard let free else {
          throw .failed("Internal error occurred: failed to allocate a serviceIP: range is full")
        }
        addresses.append(free)
      } else if let reason = rejectionReason(of: addresses[index], in: networks) {
        let detail = "failed to allocate IP \(addresses[index]): \(reason)"
        return [.invalidSpec("clusterIPs", GoStringFormatting.formatList(addresses), detail)]
      }
    }
    (spec.clusterIP, spec.clusterIPs) = (addresses.first ?? "", addresses)
    return []
  }

  private func rejectionReason(of text: String, in networks: [IPRange]) -> String? {
    let address = IPAddress(literal: text)
    if let address, previous.addresses.contains(address.description) { return nil }
    guard let address, networks.contains(where: { $0.isAllocatable(address) }) else {
      return "the provided IP (\(text)) is not in the valid range. "
        + "The range of valid IPs is \(networks.map(\.description).joined(separator: ", "))"
    }
    return isAllocated(address: address.description) ? "provided IP is already allocated" : nil
  }

  // MARK: - Ports

  private mutating func allocateNodePorts(_ random: inout PRNG) throws(WriteRejection)
    -> [FieldError]
  {
    let read = ServiceSpecFields(spec.json)
    var errors: [FieldError] = []
    var own = Set(ServiceAllocations(spec).ports)
    var ports = spec.ports
    // On a new Service, TCP and UDP ports with the same number share a node port, and other ports
    // must not (initNodePorts). Updates are not restricted in this way.
    var shared: [Int64: Int64] = [:]
    for port in ports where isNew && port.nodePort != 0 && shared[port.port] == nil {
      shared[port.port] = port.nodePort
    }
    var allocated: Set<Int64> = []
    var seen: Set<Int64> = []
    for (index, port) in ports.enumerated() {
      let (number, requested) = (port.port, port.nodePort)
      let isFirst = seen.insert(number).inserted
      if requested != 0 {
        let isDuplicate =
          (isFirst || requested != shared[number]) && !allocated.insert(requested).inserted
        let reason =
          isNew && isDuplicate
          ? "provided port is already allocated" : rejectionReason(of: requested)
        guard let reason else { continue }
        errors.append(.invalidSpec("ports[\(index)].nodePort", String(requested), reason))
      } else if read.needsNodePorts {
        var given = shared[number]
        if given == nil { given = try allocateFreePort(&own, &random) }
        if isNew { shared[number] = given }
        ports[index].nodePort = given ?? 0
      }
    }
    if ports != spec.ports { spec.ports = ports }
    guard read.needsHealthPort else { return errors }
    if case let number = spec.healthCheckNodePort, number != 0 {
      if let reason = rejectionReason(of: number) {
        errors.append(.invalidSpec("healthCheckNodePort", String(number), reason))
      }
    } else {
      spec.healthCheckNodePort = try allocateFreePort(&own, &random)
    }
    return errors
  }

  private func rejectionReason(of port: Int64) -> String? {
    if previous.ports.contains(port) { return nil }
    guard ranges.nodePorts.contains(port) else {
      let range = "\(ranges.nodePorts.lowerBound)-\(ranges.nodePorts.upperBound)"
      return "provided port is not in the valid range. The range of valid ports is \(range)"
    }
    return isAllocated(port: port) ? "provided port is already allocated" : nil
  }

  private func allocateFreePort(
    _ own: inout Set<Int64>, _ random: inout PRNG
  ) throws(WriteRejection) -> Int64 {
    let port = ranges.findFreePort(&random) { own.contains($0) || isAllocated(port: $0) }
    guard let port else {
      throw .failed("Internal error occurred: failed to allocate a nodePort: range is full")
    }
    own.insert(port)
    return port
  }
}

extension FieldError {
  /// Returns an error for an invalid spec field. The value is formatted as Go prints it.
  static func invalidSpec(_ field: String, _ value: String, _ detail: String) -> FieldError {
    FieldError(path: "spec.\(field)", type: .invalid, value: value, detail: detail)
  }
}
