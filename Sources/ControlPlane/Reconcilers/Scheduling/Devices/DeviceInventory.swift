import JSON
import Objects
import ReconcilerKit

/// A device that a ResourceSlice offers.
struct ResourceSliceDevice {
  let id: ID
  let view: ResourceV1.Device
  let input: DeviceSelector.DeviceInput
  let node: String?
  /// The nodes that can use the device; nil for all.
  let term: CoreV1.NodeSelectorTerm?
  /// The amounts of the pool's counters that the device consumes, in thousandths.
  let consumption: [ID: Int128]
  var isAllocated = false

  struct ID: Hashable {
    let driver: String
    let pool: String
    let name: String
  }

  fileprivate init(_ device: ResourceV1.Device, in slice: ResourceV1.ResourceSliceSpec) {
    id = ID(driver: slice.driver, pool: slice.pool.name, name: device.name)
    (view, input) = (device, DeviceSelector.DeviceInput(device, driver: slice.driver))
    node = slice.nodeName ?? device.nodeName
    term = (slice.nodeSelector ?? device.nodeSelector).map { $0.nodeSelectorTerms.first ?? .empty }
    consumption = device.consumesCounters.reduce(into: [:]) {
      $0.merge(Self.counterAmounts($1.counters, set: $1.counterSet, in: slice), uniquingKeysWith: +)
    }
  }

  fileprivate static func counterAmounts(
    _ counters: JSONObject?, set: String, in slice: ResourceV1.ResourceSliceSpec
  ) -> [ID: Int128] {
    (counters?.members ?? []).reduce(into: [:]) {
      let id = ID(driver: slice.driver, pool: slice.pool.name, name: "\(set)/\($1.name)")
      $0[id] = Int128(Quantity(json: $1.value["value"])?.milliValue ?? 0)
    }
  }

  fileprivate func isReachable(from candidate: ObjectMeta) -> Bool {
    node ?? candidate.name == candidate.name
      && term.map { ParsedNodeSelectorTerm($0).matches(candidate) } ?? true
  }
}

/// The devices that the cached ResourceSlices offer. Each pool is read once, when it is first
/// needed.
final class DeviceInventory {
  /// The counter amounts that are not consumed by stored claims, in thousandths.
  private(set) var freeCounters: [ResourceSliceDevice.ID: Int128] = [:]
  private let view: ClusterView
  private var pools: [IndexedObjectGroup: [ResourceSliceDevice]] = [:]

  init(_ view: ClusterView) {
    self.view = view
  }

  /// Returns the devices that a node can use, its own first.
  func devices(on node: ObjectMeta) -> [ResourceSliceDevice] {
    var seen: Set<IndexedObjectGroup> = []
    let slices = view.members(of: .slices(node: node.name)) + view.members(of: .slices(node: ""))
    return slices.flatMap { slice -> [ResourceSliceDevice] in
      let spec = ResourceV1.ResourceSlice(slice).spec
      let pool = IndexedObjectGroup.pool(driver: spec.driver, name: spec.pool.name)
      guard seen.insert(pool).inserted else { return [] }
      let devices = pools[pool] ?? readPoolDevices(driver: spec.driver, pool: spec.pool.name)
      pools[pool] = devices
      return devices.filter { $0.isReachable(from: node) }
    }
  }

  /// Returns no devices while the driver is still publishing the pool's newest generation.
  private func readPoolDevices(driver: String, pool: String) -> [ResourceSliceDevice] {
    let all = view.members(of: .pool(driver: driver, name: pool)).map {
      ResourceV1.ResourceSlice($0).spec
    }
    let generation = all.map(\.pool.generation).max()
    let slices = all.filter { $0.pool.generation == generation }
    guard slices.allSatisfy({ $0.pool.resourceSliceCount == slices.count }) else { return [] }
    let results = view.members(of: .allocatedClaims(driver: driver, pool: pool))
      .flatMap { ResourceClaim($0).allocation?.devices.results ?? [] }
    let allocated = Set(
      results.filter { $0.driver == driver && $0.pool == pool && $0.adminAccess != true }.map(
        \.device))
    var devices: [ResourceSliceDevice] = []
    for slice in slices {
      for set in slice.sharedCounters {
        freeCounters.merge(
          ResourceSliceDevice.counterAmounts(set.counters, set: set.name, in: slice),
          uniquingKeysWith: +)
      }
      for view in slice.devices {
        var device = ResourceSliceDevice(view, in: slice)
        device.isAllocated = allocated.contains(view.name)
        if device.isAllocated {
          freeCounters.merge(device.consumption.mapValues(-), uniquingKeysWith: +)
        }
        // The scheduler does not wait for binding conditions, so such a device might not be ready.
        if view.bindingConditions.isEmpty { devices.append(device) }
      }
    }
    return devices
  }
}
