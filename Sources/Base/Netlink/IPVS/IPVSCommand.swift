public import Base

/// A change to the IPVS table. Adding an existing entry fails, as does changing or deleting a
/// missing entry.
public enum IPVSCommand: Equatable, Sendable {
  case addService(IPVSService)
  case setService(IPVSService)
  /// Deletes the service with its destinations.
  case deleteService(IPVSService.Key)
  case addDestination(IPVSService.Key, IPEndpoint, weight: UInt32)
  case setDestination(IPVSService.Key, IPEndpoint, weight: UInt32)
  /// Deletes the destination, which breaks its connections.
  case deleteDestination(IPVSService.Key, IPEndpoint)

  /// The kernel's `IPVS_CMD_` number.
  var number: UInt8 {
    switch self {
    case .addService: 1
    case .setService: 2
    case .deleteService: 3
    case .addDestination: 5
    case .setDestination: 6
    case .deleteDestination: 7
    }
  }

  func write(into writer: inout NetlinkWriter) {
    switch self {
    case .addService(let service), .setService(let service):
      writer.writeNested(IPVSService.attribute, service.write)
    case .deleteService(let key):
      writer.writeNested(IPVSService.attribute, key.write)
    case .addDestination(let key, let endpoint, let weight),
      .setDestination(let key, let endpoint, let weight):
      writer.writeNested(IPVSService.attribute, key.write)
      IPVSDestination.write(endpoint, weight: weight, into: &writer)
    case .deleteDestination(let key, let endpoint):
      writer.writeNested(IPVSService.attribute, key.write)
      IPVSDestination.write(endpoint, weight: nil, into: &writer)
    }
  }
}
