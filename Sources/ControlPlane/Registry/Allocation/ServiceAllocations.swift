import Base
import JSON
import ObjectRules
public import Objects
public import ReconcilerKit

/// The cluster IPs and node ports that a Service's spec names.
struct ServiceAllocations {
  private(set) var addresses: [String] = []
  private(set) var ports: [Int64] = []

  init(_ spec: CoreV1.ServiceSpec) {
    if ServiceSpecFields(spec.json).needsAddress {
      // A Service that was written directly to the store may have only one of the two fields.
      for text in [spec.clusterIP] + spec.clusterIPs where text != "" && text != "None" {
        // Different spellings of an address count as one.
        let address = AddressLiteral(text)?.text ?? text
        if !addresses.contains(address) { addresses.append(address) }
      }
    }
    let numbers = spec.ports.map(\.nodePort) + [spec.healthCheckNodePort]
    var seen: Set<Int64> = [0]
    ports = numbers.filter { seen.insert($0).inserted }
  }

  /// Whether the Service needs a cluster IP, and has not been given one.
  static func lacksAddress(_ spec: CoreV1.ServiceSpec) -> Bool {
    ServiceSpecFields(spec.json).needsAddress && spec.clusterIP.isEmpty && spec.clusterIPs.isEmpty
  }

  var keys: [StoreKey] { addresses.map(Self.key(ofAddress:)) + ports.map(Self.key(ofPort:)) }

  private static func key(ofAddress address: String) -> StoreKey {
    .allocation(.clusterAddress, name: address)
  }

  private static func key(ofPort port: Int64) -> StoreKey {
    .allocation(.nodePort, name: String(port))
  }

  /// Omits what is allocated to another Service, which this one must neither keep nor release.
  func excludingOthers(than service: ObjectKey, in view: ClusterView) -> ServiceAllocations {
    func isOwn(_ key: StoreKey) -> Bool { view.holder(of: key) ?? service == service }
    var own = self
    own.addresses.removeAll { !isOwn(Self.key(ofAddress: $0)) }
    own.ports.removeAll { !isOwn(Self.key(ofPort: $0)) }
    return own
  }
}

extension ClusterView {
  /// Returns the Service that an allocation key names.
  func holder(of allocation: StoreKey) -> ObjectKey? {
    guard let json = self[allocation]?.json, let namespace = json["namespace"]?.string,
      let name = json["name"]?.string, !namespace.isEmpty, !name.isEmpty
    else { return nil }
    return ObjectKey(.service, namespace: namespace, name: name)
  }

  /// Returns the Services whose spec names an address or a node port.
  public func services(naming allocation: StoreKey) -> [StoredObject] {
    let groups: [IndexedObjectGroup] =
      switch allocation {
      case .allocation(.clusterAddress, let address):
        [.servicesWithAddress(address), .servicesWithNonCanonicalAddresses]
      case .allocation(.nodePort, let port): Int64(port).map { [.servicesWithNodePort($0)] } ?? []
      default: []
      }
    return groups.flatMap { members(of: $0) }.filter { $0.allocationKeys.contains(allocation) }
  }

  /// Returns why a Service must not get its rules: another one has its address or node port. That
  /// is the holder of the allocation, or else the oldest Service that names it.
  public func allocationConflict(of service: StoredObject) -> String? {
    for key in service.allocationKeys {
      guard case .allocation(let pool, let name) = key,
        let owner = holder(of: key)
          ?? services(naming: key).min(by: { $0.createRevision < $1.createRevision })?.objectKey,
        owner != service.objectKey
      else { continue }
      return "the \(pool == .nodePort ? "node port" : "cluster IP") \(name) belongs to the Service "
        + "\(owner.namespace)/\(owner.name)"
    }
    return nil
  }
}

extension StoredObject {
  /// The keys that reserve the addresses and node ports of a Service.
  public var allocationKeys: [StoreKey] {
    objectKey?.kind == .service ? ServiceAllocations(CoreV1.Service(self).spec).keys : []
  }
}
