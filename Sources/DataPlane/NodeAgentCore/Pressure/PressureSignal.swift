import Objects

/// An eviction signal, named as in Kubernetes' "Node-pressure Eviction". The cases are ordered by
/// urgency.
public enum PressureSignal: String, CaseIterable, Sendable {
  case memory = "memory.available"
  case processes = "pid.available"
  case nodeBytes = "nodefs.available"
  case nodeInodes = "nodefs.inodesFree"
  case imageBytes = "imagefs.available"
  case imageInodes = "imagefs.inodesFree"

  public var pressure: PressureCondition {
    switch self {
    case .memory: .memory
    case .processes: .processes
    case .nodeBytes, .nodeInodes, .imageBytes, .imageInodes: .disk
    }
  }

  /// Whether evicting pods frees this resource. Containers write to the node's directory, not to
  /// the image file system.
  public var isUsedByPods: Bool { self != .imageBytes && self != .imageInodes }

  var resource: String {
    switch self {
    case .memory: "memory"
    case .processes: "pids"
    case .nodeBytes, .imageBytes: "ephemeral-storage"
    case .nodeInodes, .imageInodes: "inodes"
    }
  }

  /// Returns this resource's amount in a pod's requests, or nil if it cannot be requested.
  func requestedAmount(in amounts: ResourceAmounts) -> Int64? {
    switch self {
    case .memory: amounts.memoryBytes
    case .nodeBytes, .imageBytes: amounts.ephemeralStorageBytes
    case .processes, .nodeInodes, .imageInodes: nil
    }
  }

  func quantity(_ amount: Int64) -> Quantity {
    switch self {
    case .memory, .nodeBytes, .imageBytes: Quantity(amount, format: .binarySI)
    case .processes, .nodeInodes, .imageInodes: Quantity(amount)
    }
  }
}

/// A node pressure condition.
public enum PressureCondition: String, CaseIterable, Sendable {
  case memory = "MemoryPressure"
  case disk = "DiskPressure"
  case processes = "PIDPressure"
}

/// The available amount and the capacity of one node resource, in bytes or as a count.
public struct AvailableResource: Hashable, Sendable {
  public var available: Int64
  /// Zero means that the host does not track this resource.
  public var capacity: Int64

  public init(available: Int64, capacity: Int64) {
    self.available = available
    self.capacity = capacity
  }
}
