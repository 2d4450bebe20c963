public import Base
public import Netlink

/// Converts a node's service table into IPVS commands, and tracks the draining endpoints.
///
///                 removed                       no connection is left,
///     weight n  ------------------>  weight 0  ------------------------>  deleted
///               <------------------             or `drainTimeMax` expires
///                   added again
///
/// UDP has no connections to drain, so its endpoints are deleted immediately. The kernel stores
/// only the zero weight of a drain, so a restarted proxy resumes the drain with a new deadline.
public struct IPVSPlan: Sendable {
  private let scheduler: IPVSScheduler
  private let serviceRange: IPRange
  private var broadcasts: Set<IPAddress> = []
  /// The deadline for deleting each draining endpoint.
  private var drains: [IPVSService.Key: [IPEndpoint: Instant]] = [:]
  public private(set) var nextDue: Instant?

  public typealias Destinations = [IPVSService.Key: [IPVSDestination]]

  /// The flag that distinguishes the proxy's services from those of other programs, even after a
  /// restart.
  private static let ownerFlag = IPVSService.Flags.spare
  private static let drainTimeMax = Duration.seconds(15 * 60)
  /// The kernel does not report closed connections, so draining endpoints are polled.
  private static let drainCheckInterval = Duration.seconds(1)

  public init(_ network: NodeNetworkSettings, scheduler: IPVSScheduler) {
    self.scheduler = scheduler
    serviceRange = network.serviceRange
  }

  public static func removalCommands(from services: [IPVSService]) -> [IPVSCommand] {
    services.filter { $0.flags.contains(ownerFlag) }.map { .deleteService($0.key) }
  }

  /// Excludes endpoints at the broadcast addresses of the host's networks. The API server cannot
  /// know these addresses, and IPVS always rejects them. The next call must be `synchronize`.
  public mutating func excludeBroadcasts(of networks: [IPRange]) {
    let wide = networks.filter { $0.family == .v4 && $0.prefixLength < 31 }
    broadcasts = Set(wide.map(\.last))
  }

  /// Plans the changes from the kernel's state to `table`. Another program's service is kept,
  /// unless it is in the Service CIDR or at a frontend of the table.
  public mutating func synchronize(
    _ services: [IPVSService], _ destinations: Destinations, with table: [Frontend: VirtualService],
    now: Instant
  ) -> [IPVSCommand] {
    var commands: [IPVSCommand] = []
    var found: [IPVSService.Key: IPVSService] = [:]
    for service in services {
      let key = service.key
      if table[Frontend(key.endpoint, key.transport)] != nil {
        found[key] = service
      } else if service.flags.contains(Self.ownerFlag)
        || serviceRange.contains(key.endpoint.address)
      {
        commands.append(.deleteService(key))
      }
    }
    drains = drains.filter { found[$0.key] != nil }
    for (frontend, row) in table.sortedRows() {
      let key = frontend.key
      planUpdate(from: found[key], to: makeIPVSService(key, row), &commands)
      planUpdate(key, from: destinations[key] ?? [], to: backends(of: row), now: now, &commands)
    }
    scheduleDrainCheck(now: now)
    return commands
  }

  /// Plans incremental changes. The kernel must already be in sync with the previous service table.
  public mutating func apply(_ changes: [ServiceTableChange], now: Instant) -> [IPVSCommand] {
    var commands: [IPVSCommand] = []
    for change in changes {
      let key = change.frontend.key
      if let row = change.new {
        let serving = backends(of: change.old)
        let draining = (drains[key] ?? [:]).keys.sorted().map { IPVSDestination($0, weight: 0) }
        planUpdate(
          from: change.old.map { makeIPVSService(key, $0) }, to: makeIPVSService(key, row),
          &commands)
        planUpdate(key, from: serving + draining, to: backends(of: row), now: now, &commands)
      } else if change.old != nil {
        drains[key] = nil
        commands.append(.deleteService(key))
      }
    }
    scheduleDrainCheck(now: now)
    return commands
  }

  /// The services whose destinations must be passed to `removeDrainedDestinations`.
  public var drainingServices: [IPVSService.Key] { drains.keys.sorted() }

  /// Plans the deletion of the draining endpoints that have no connections or are past their
  /// deadline.
  public mutating func removeDrainedDestinations(_ destinations: Destinations, now: Instant)
    -> [IPVSCommand]
  {
    var commands: [IPVSCommand] = []
    for key in drainingServices {
      let deadlines = drains.removeValue(forKey: key)
      for destination in destinations[key] ?? [] {
        guard let deadline = deadlines?[destination.endpoint] else { continue }
        if destination.connections > 0, now < deadline {
          drains[key, default: [:]][destination.endpoint] = deadline
        } else {
          commands.append(.deleteDestination(key, destination.endpoint))
        }
      }
    }
    nextDue = nil
    scheduleDrainCheck(now: now)
    return commands
  }

  private func backends(of row: VirtualService?) -> [IPVSDestination] {
    guard let row else { return [] }
    return row.backends.filter { !broadcasts.contains($0.address) }.map {
      IPVSDestination($0, weight: UInt32(row.weight(of: $0)))
    }
  }

  private func makeIPVSService(_ key: IPVSService.Key, _ row: VirtualService) -> IPVSService {
    // Only wrr distributes connections in proportion to the weights.
    let scheduler = row.weights.contains { $0.value > 1 } ? .wrr : scheduler
    return IPVSService(
      key, scheduler: scheduler.rawValue, flags: scheduler.flags.union(Self.ownerFlag),
      persistenceSeconds: row.affinitySeconds)
  }

  private func planUpdate(
    from old: IPVSService?, to new: IPVSService, _ commands: inout [IPVSCommand]
  ) {
    if old != new { commands.append(old == nil ? .addService(new) : .setService(new)) }
  }

  /// Adds new endpoints before it removes old ones, because traffic flows between commands.
  private mutating func planUpdate(
    _ key: IPVSService.Key, from existing: [IPVSDestination], to backends: [IPVSDestination],
    now: Instant, _ commands: inout [IPVSCommand]
  ) {
    var obsolete = Dictionary(existing.lazy.map { ($0.endpoint, $0) }) { first, _ in first }
    for backend in backends {
      guard let found = obsolete.removeValue(forKey: backend.endpoint) else {
        commands.append(.addDestination(key, backend.endpoint, weight: backend.weight))
        continue
      }
      if found.weight != backend.weight || !found.isTranslated {
        commands.append(.setDestination(key, backend.endpoint, weight: backend.weight))
      }
    }
    let deadlines = drains.removeValue(forKey: key)
    for destination in existing where obsolete[destination.endpoint] != nil {
      let endpoint = destination.endpoint
      if key.transport == .udp {
        commands.append(.deleteDestination(key, endpoint))
      } else {
        if destination.weight != 0 { commands.append(.setDestination(key, endpoint, weight: 0)) }
        drains[key, default: [:]][endpoint] = deadlines?[endpoint] ?? now + Self.drainTimeMax
      }
    }
  }

  private mutating func scheduleDrainCheck(now: Instant) {
    nextDue = drains.isEmpty ? nil : nextDue ?? now + Self.drainCheckInterval
  }
}

extension Frontend {
  fileprivate var key: IPVSService.Key { IPVSService.Key(endpoint, transport) }
}
