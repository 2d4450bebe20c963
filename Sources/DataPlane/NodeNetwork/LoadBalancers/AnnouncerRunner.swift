import Base
import EventLoop
import Linux
import NetworkModel
import NodeNetworkCore
import StoreClient

/// Runs an `Announcer` against the host's network interfaces and the store.
final class AnnouncerRunner {
  private let loop: EventLoop
  private let logger: Logger
  private let host: CoreHost<Announcer>
  private let caller: StoreCaller
  private var links: HostLinks?
  private var ports: [FramePort.Key: FramePort] = [:]
  private var groups: [Announcer.Binding: GroupMembership] = [:]

  private static let retryDelay = Duration.seconds(5)

  init(node: String, client: StoreClient, loop: EventLoop, logger: Logger) {
    (self.loop, self.logger) = (loop, logger)
    host = CoreHost(Announcer(node: node, entropy: Machine.randomWord()), on: loop)
    caller = StoreCaller(client: client) { [host] in host.enqueue(.store($0)) }
    host.setEffectHandler { [weak self] in self?.perform($0) }
    readLinks()
  }

  func update(_ records: [IPAddress: BalancerRecord], bgpFamilies: Set<IPFamily>) {
    host.enqueue(.bgpFamilies(bgpFamilies))
    host.enqueue(.records(records))
  }

  /// Stops announcing. The node's report is not deleted; it expires with its lease.
  func close() {
    host.close()
    caller.close()
    links?.close()
    for port in ports.values { port.close() }
  }

  private func perform(_ effect: Announcer.Effect) {
    switch effect {
    case .listen(let bindings):
      do { try listen(at: bindings) } catch { withdraw(after: error) }
    case .send(let frame, let link): ports[.init(link: link, kind: frame.kind)]?.send(frame)
    case .store(let effect): caller.perform(effect)
    case .wake(let due): host.wake(at: due)
    case .log(let note): logger.log(note.isWarning ? .warn : .info, note.text, pairs: note.fields)
    }
  }

  private func readLinks() {
    do throws(Errno) {
      if links == nil { links = try HostLinks(loop: loop) { [weak self] in self?.readLinks() } }
      host.enqueue(.links(try HostLinks.read()))
    } catch {
      // A device may be removed during the read. This must not release any address.
      logger.warn("failed to list the host's network interfaces; retrying", ["error": error])
      readLinksLater()
    }
  }

  private func readLinksLater() {
    _ = loop.schedule(after: Self.retryDelay) { [weak self] in self?.readLinks() }
  }

  /// Reports no links, so that this node's addresses are assigned to other nodes, and retries
  /// later.
  private func withdraw(after error: Errno) {
    logger.error(
      "cannot announce load balancer IPs from this node: failed to open a socket; retrying",
      ["error": error])
    host.enqueue(.links([]))
    readLinksLater()
  }

  private func listen(at bindings: [Announcer.Binding]) throws(Errno) {
    var keys: Set<FramePort.Key> = []
    for binding in bindings {
      keys.insert(.init(link: binding.link.index, kind: .heartbeat))
      keys.insert(
        .init(link: binding.link.index, kind: .neighborDiscovery(for: binding.address.family)))
    }
    for key in Set(ports.keys).subtracting(keys) { ports.removeValue(forKey: key)?.close() }
    for key in keys where ports[key] == nil {
      ports[key] = try FramePort(key, loop: loop) { [host] in
        host.enqueue(.frame($0, link: key.link))
      }
    }
    for binding in Set(groups.keys).subtracting(bindings) { groups[binding] = nil }
    for binding in bindings where groups[binding] == nil {
      guard let group = binding.address.ipv6.map(NeighbourRequest.group) else { continue }
      groups[binding] = try GroupMembership(group, link: binding.link.index)
    }
  }
}
