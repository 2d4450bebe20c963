import Base
import EventLoop
import Linux
import NetworkModel
import NodeNetworkCore
import StoreClient

/// Runs a `LoadBalancerAnnouncer` against the host's network interfaces and the store.
final class AnnouncerRunner {
  private let loop: EventLoop
  private let logger: Logger
  private let host: CoreHost<LoadBalancerAnnouncer>
  private let caller: StoreEffectExecutor
  private var links: HostLinkMonitor?
  private var ports: [EthernetFrameSocket.Key: EthernetFrameSocket] = [:]
  private var groups: [LoadBalancerAnnouncer.AddressBinding: MulticastGroupMembership] = [:]

  private static let retryDelay = Duration.seconds(5)

  init(node: String, client: StoreClient, loop: EventLoop, logger: Logger) {
    (self.loop, self.logger) = (loop, logger)
    host = CoreHost(LoadBalancerAnnouncer(node: node, entropy: Machine.randomUInt64()), on: loop)
    caller = StoreEffectExecutor(client: client) { [host] in host.enqueue(.store($0)) }
    host.setEffectHandler { [weak self] in self?.perform($0) }
    readLinks()
  }

  func update(_ records: [IPAddress: LoadBalancerAddressRecord], bgpFamilies: Set<IPFamily>) {
    host.enqueue(.bgpFamilies(bgpFamilies))
    host.enqueue(.records(records))
  }

  /// Stops announcing. The node's status key is not deleted; it expires with its lease.
  func close() {
    host.close()
    caller.close()
    links?.close()
    for port in ports.values { port.close() }
  }

  private func perform(_ effect: LoadBalancerAnnouncer.Effect) {
    switch effect {
    case .listen(let bindings):
      do { try listen(at: bindings) } catch { withdrawAnnouncements(after: error) }
    case .send(let frame, let link): ports[.init(link: link, kind: frame.kind)]?.send(frame)
    case .store(let effect): caller.perform(effect)
    case .wake(let due): host.scheduleTick(at: due)
    case .log(let note): logger.log(note.isWarning ? .warn : .info, note.text, pairs: note.fields)
    }
  }

  private func readLinks() {
    do throws(Errno) {
      if links == nil {
        links = try HostLinkMonitor(loop: loop) { [weak self] in self?.readLinks() }
      }
      host.enqueue(.links(try HostLinkMonitor.readLinks()))
    } catch {
      // The read can fail if a device is removed meanwhile. Such a failure must not release any
      // address.
      logger.warn("failed to list the host's network interfaces; retrying", ["error": error])
      scheduleLinkReadRetry()
    }
  }

  private func scheduleLinkReadRetry() {
    _ = loop.schedule(after: Self.retryDelay) { [weak self] in self?.readLinks() }
  }

  /// Tells the announcer that the host has no interfaces, so that this node's load balancer IPs
  /// move to other nodes. Retries later.
  private func withdrawAnnouncements(after error: Errno) {
    logger.error(
      "cannot announce load balancer IPs from this node: failed to open a socket; retrying",
      ["error": error])
    host.enqueue(.links([]))
    scheduleLinkReadRetry()
  }

  private func listen(at bindings: [LoadBalancerAnnouncer.AddressBinding]) throws(Errno) {
    var keys: Set<EthernetFrameSocket.Key> = []
    for binding in bindings {
      keys.insert(.init(link: binding.link.index, kind: .heartbeat))
      keys.insert(
        .init(link: binding.link.index, kind: .neighborDiscovery(for: binding.address.family)))
    }
    for key in Set(ports.keys).subtracting(keys) { ports.removeValue(forKey: key)?.close() }
    for key in keys where ports[key] == nil {
      ports[key] = try EthernetFrameSocket(key, loop: loop) { [host] in
        host.enqueue(.frame($0, link: key.link))
      }
    }
    for binding in Set(groups.keys).subtracting(bindings) { groups[binding] = nil }
    for binding in bindings where groups[binding] == nil {
      guard let group = binding.address.ipv6.map(NeighbourRequest.solicitedNodeGroup) else {
        continue
      }
      groups[binding] = try MulticastGroupMembership(group, link: binding.link.index)
    }
  }
}
