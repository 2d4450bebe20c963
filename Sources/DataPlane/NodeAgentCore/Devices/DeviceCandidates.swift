/// The healthy devices of one resource from which a container's devices are chosen.
public struct DeviceCandidates: Equatable, Sendable {
  let container: String
  let resource: String
  let count: Int
  /// The devices that the pod already has. They are chosen first, as the scheduler counted them.
  let required: [String]
  let free: [String]

  /// `own` contains the allocations of the container's pod, and `others` those of all other pods.
  /// Throws if there are too few devices.
  public init(
    of resource: String, for request: DeviceRequest, among devices: [String: Bool],
    own: [DeviceAllocation], others: [DeviceAllocation]
  ) throws(HostOperationError) {
    (container, self.resource, count) = (request.container, resource, request.counts[resource] ?? 0)
    let own = own.filter { $0.resource == resource }
    let earlier = own.filter { $0.container == request.container }.flatMap(\.ids)
    let finished = own.filter { request.predecessors.contains($0.container) }.flatMap(\.ids)
    let rest = own.filter { !request.predecessors.contains($0.container) }.flatMap(\.ids)
    let reusable = Set(finished).subtracting(rest).sorted()
    required = Array((earlier + reusable).filter { devices[$0] == true }.prefix(count))
    let taken = Set(finished + rest + others.filter { $0.resource == resource }.flatMap(\.ids))
    free = devices.filter { $0.value && !taken.contains($0.key) }.keys.sorted()
    guard required.count + free.count >= count else {
      throw HostOperationError(
        "not enough free, healthy devices of \(resource): requested \(count), "
          + "available \(required.count + free.count)")
    }
  }

  /// Preferred devices that are not free are ignored.
  public func chooseDeviceIDs(preferring preferred: [String]) -> [String] {
    var remaining = Set(free)
    let ordered = (preferred + free).filter { remaining.remove($0) != nil }
    return Array((required + ordered).prefix(count))
  }
}
