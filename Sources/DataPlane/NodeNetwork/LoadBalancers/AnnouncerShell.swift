import Base
import EventLoop
import Linux
import NetworkModel
import NodeNetworkCore
import StoreClient

/// Runs one `Announcer` on the host's links and a real store.
final class AnnouncerShell {
  private let loop: EventLoop
  private let logger: Logger
  private let host: CoreHost<Announcer>
  private let caller: StoreCaller
  private var links: HostLinks?
  private var ports: [FramePort.Place: FramePort] = [:]
  private var groups: [Announcer.Post: GroupMembership] = [:]

  private static let retryPause = Duration.seconds(5)

  init(node: String, client: StoreClient, loop: EventLoop, logger: Logger) {
    (self.loop, self.logger) = (loop, logger)
    host = CoreHost(Announcer(node: node, entropy: Machine.randomWord()), on: loop)
    caller = StoreCaller(client: client) { [host] in host.take(.store($0)) }
    host.carryOut { [weak self] in self?.perform($0) }
    readLinks()
  }

  func take(_ records: [IPAddress: BalancerRecord], bgpFamilies: Set<IPFamily>) {
    host.take(.bgpFamilies(bgpFamilies))
    host.take(.records(records))
  }

  /// The report is left to end with its lease.
  func close() {
    host.close()
    caller.close()
    links?.close()
    for port in ports.values { port.close() }
  }

  private func perform(_ effect: Announcer.Effect) {
    switch effect {
    case .listen(let posts):
      do { try listen(at: posts) } catch { withdraw(after: error) }
    case .send(let frame, let link): ports[.init(link: link, kind: frame.kind)]?.send(frame)
    case .store(let effect): caller.perform(effect)
    case .wake(let due): host.wake(at: due)
    case .note(let note): logger.log(note.isWarning ? .warn : .info, note.text, pairs: note.fields)
    }
  }

  private func readLinks() {
    do throws(Errno) {
      if links == nil { links = try HostLinks(loop: loop) { [weak self] in self?.readLinks() } }
      host.take(.links(try HostLinks.read()))
    } catch {
      // A device may go while it is read. That is no reason to let go of any address.
      logger.warn("failed to list the host's network interfaces; retrying", ["error": error])
      readLinksLater()
    }
  }

  private func readLinksLater() {
    _ = loop.schedule(after: Self.retryPause) { [weak self] in self?.readLinks() }
  }

  /// A node that reports no links is passed over, so that others get its addresses.
  private func withdraw(after error: Errno) {
    logger.error(
      "cannot announce load balancer IPs from this node: failed to open a socket; retrying",
      ["error": error])
    host.take(.links([]))
    readLinksLater()
  }

  private func listen(at posts: [Announcer.Post]) throws(Errno) {
    var places: Set<FramePort.Place> = []
    for post in posts {
      places.insert(.init(link: post.link.index, kind: .beat))
      places.insert(.init(link: post.link.index, kind: .asking(for: post.address.family)))
    }
    for place in Set(ports.keys).subtracting(places) { ports.removeValue(forKey: place)?.close() }
    for place in places where ports[place] == nil {
      ports[place] = try FramePort(place, loop: loop) { [host] in
        host.take(.frame($0, link: place.link))
      }
    }
    for post in Set(groups.keys).subtracting(posts) { groups[post] = nil }
    for post in posts where groups[post] == nil {
      guard let group = post.address.ipv6.map(NeighbourRequest.group) else { continue }
      groups[post] = try GroupMembership(group, link: post.link.index)
    }
  }
}
