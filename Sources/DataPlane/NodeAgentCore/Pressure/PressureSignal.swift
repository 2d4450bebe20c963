import Objects

/// Something that a node can run short of, named as in Kubernetes' "Node-pressure Eviction". The
/// most urgent comes first.
public enum PressureSignal: String, CaseIterable, Sendable {
  case memory = "memory.available"
  case processes = "pid.available"
  case nodeBytes = "nodefs.available"
  case nodeInodes = "nodefs.inodesFree"
  case imageBytes = "imagefs.available"
  case imageInodes = "imagefs.inodesFree"

  public var pressure: Pressure {
    switch self {
    case .memory: .memory
    case .processes: .processes
    case .nodeBytes, .nodeInodes, .imageBytes, .imageInodes: .disk
    }
  }

  /// Containers write below the node's folder, so their end frees nothing where the images lie.
  public var isUsedByPods: Bool { self != .imageBytes && self != .imageInodes }

  /// The resource as messages name it.
  var resource: String {
    switch self {
    case .memory: "memory"
    case .processes: "pids"
    case .nodeBytes, .imageBytes: "ephemeral-storage"
    case .nodeInodes, .imageInodes: "inodes"
    }
  }

  /// Picks this resource out of a pod's requests. It is nil for those that nobody can request.
  func request(in amounts: ResourceAmounts) -> Int64? {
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

/// A condition of a node that runs short.
public enum Pressure: String, CaseIterable, Sendable {
  case memory = "MemoryPressure"
  case disk = "DiskPressure"
  case processes = "PIDPressure"
}

/// The amount that a node has of one resource, in bytes or in pieces.
public struct AvailableResource: Hashable, Sendable {
  public var available: Int64
  /// Zero means that the host does not count this resource.
  public var capacity: Int64

  public init(available: Int64, capacity: Int64) {
    self.available = available
    self.capacity = capacity
  }
}
