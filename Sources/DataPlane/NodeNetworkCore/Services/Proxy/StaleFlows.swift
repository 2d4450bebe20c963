public import Base

/// Tells which tracked UDP flows lead where the table no longer does.
///
/// Rules see only a flow's first packet, and UDP has no end. So a client that keeps sending would
/// stay for ever with a removed endpoint, or with none if it began before the Service had one.
public struct StaleFlows: Sendable {
  let rows: [Frontend: VirtualService]
  /// The frontends whose changes may have stranded flows. Some may have no row any more.
  let candidates: Set<Frontend>
  /// These are set where changes may have gone unseen, as after a restart. All flows are judged
  /// then.
  let networks: [NodeNetwork]

  private static let nodePorts: ClosedRange<UInt16> = 30_000...32_767

  /// `responder` is the destination after translation.
  public func contains(flowTo destination: IPEndpoint, responder: IPEndpoint) -> Bool {
    let frontend = Frontend(destination, .udp)
    let row = rows[frontend]
    if candidates.contains(frontend) { return row?.backends.contains(responder) != true }
    guard let network = networks.first(where: { $0.family == frontend.family }) else {
      return false
    }
    if let row { return !row.backends.contains(responder) }
    // The Service may have been deleted unseen. Translations by others, such as host ports, stay.
    let wasNodePort =
      Self.nodePorts.contains(destination.port) && network.clusterRange.contains(responder.address)
    return responder != destination
      && (network.isServiceAddress(destination.address) || wasNodePort)
  }
}

extension TableChange {
  /// Tells whether a UDP frontend loses an endpoint or gets its first.
  var mayLeaveStaleFlows: Bool {
    guard frontend.transport == .udp else { return false }
    let (before, after) = (old?.backends ?? [], new?.backends ?? [])
    return before.isEmpty ? !after.isEmpty : !Set(after).isSuperset(of: before)
  }
}
