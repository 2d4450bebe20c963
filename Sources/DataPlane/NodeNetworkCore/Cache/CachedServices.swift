public import Base
import NetworkModel
import Objects

/// The network state of a pod on this node.
public struct LocalPod: Hashable, Sendable {
  public var addresses: [IPAddress]
  public var listeningPorts: [IPProtocol: Set<UInt16>]

  public init(addresses: [IPAddress], listeningPorts: [IPProtocol: Set<UInt16>] = [:]) {
    (self.addresses, self.listeningPorts) = (addresses, listeningPorts)
  }

  fileprivate func listens(on port: NamedPort) -> Bool {
    listeningPorts[port.transport]?.contains(port.number) == true
  }
}

/// The contents of the proxy's disk cache, for a start while the store is unavailable.
public struct CachedServices: Sendable {
  private var records: [NetworkChange] = []
  private var wireGuardKeys: [String: WireGuardKey] = [:]
  /// The UID of the pod that had each address when the cache was written.
  private var owners: [IPAddress: String] = [:]
  private let isSameBoot: Bool
  private var delivered = DeliveredRecords()
  /// False if the latest changes in the file are damaged, and were left out.
  public let isIntact: Bool

  /// Fails if the file is damaged.
  public init?(decoding bytes: Bytes, boot: String) {
    guard let file = CacheFile(decoding: bytes) else { return nil }
    isIntact = file.isIntact
    isSameBoot = file.entries[ServiceCacheWriter.bootKey] == Bytes(boot)
    for (key, value) in file.entries.sorted(by: { $0.key < $1.key }) {
      if let key = NetworkRecordKey(key) {
        guard let record = try? NetworkChange(key: key, value: value) else { return nil }
        records.append(record)
      } else if let node = WireGuardKey.nodeName(in: key) {
        wireGuardKeys[node] = WireGuardKey(value.text)
      } else if key.hasPrefix(ServiceCacheWriter.podPrefix),
        let address = IPAddress(key.dropFirst(ServiceCacheWriter.podPrefix.count).text)
      {
        owners[address] = value.text
      }
    }
  }

  /// Updates the cached endpoints from the node's current pods, and returns the resulting changes.
  ///
  /// A restarted pod becomes an endpoint again, at its new address, once it listens on a port. Its
  /// Service then uses only this node's pods, because other nodes may have restarted too.
  public mutating func takeUpdatedRecords(for pods: [String: LocalPod]) -> NetworkChangeBatch {
    let inUse = Set(pods.values.flatMap(\.addresses))
    var restarted: [ServiceName: Set<IPFamily>] = [:]
    var current = records
    for case (let index, .endpoints(let name, let slice, var record?)) in records.enumerated() {
      let ports = record.ports
      record.endpoints = record.endpoints.compactMap { endpoint in
        let old = endpoint.address
        guard let uid = owners[old] else { return inUse.contains(old) ? nil : endpoint }
        guard let pod = pods[uid], let new = pod.addresses.first(where: { $0.family == old.family })
        else { return nil }
        if isSameBoot, new == old { return endpoint }
        guard ports.contains(where: pod.listens) else { return nil }
        restarted[name, default: []].insert(new.family)
        var moved = endpoint
        moved.address = new
        return moved
      }
      current[index] = .endpoints(name, slice: slice, record)
    }
    for case (let index, .endpoints(let name, let slice, var record?)) in current.enumerated() {
      guard let families = restarted[name] else { continue }
      record.endpoints.removeAll {
        families.contains($0.address.family) && !inUse.contains($0.address)
      }
      current[index] = .endpoints(name, slice: slice, record)
    }
    var batch = NetworkChangeBatch(delivered.replaceRecords(with: current), revision: 0)
    batch.wireGuardKeys = wireGuardKeys
    return batch
  }

  /// Turns the store's first batch into the changes that replace the cached records.
  public mutating func replaceCachedRecords(with first: NetworkChangeBatch) -> NetworkChangeBatch {
    var batch = first
    batch.changes = delivered.replaceRecords(with: first.changes)
    batch.wireGuardKeys = first.wireGuardKeys ?? [:]
    return batch
  }
}
