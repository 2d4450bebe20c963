import Base
import DNS

/// The upstream servers for external names, and the order in which to try them.
///
/// An upstream that forwards to this server appears unresponsive, because the returning query waits
/// for its own lookup. An unresponsive upstream is therefore sent a probe for a random name. If the
/// probe arrives at this server, there is a loop.
struct UpstreamServers {
  private var servers: [Server] = []
  private var random: PRNG

  private struct Server {
    let address: String
    var failure: ServerFailure?
  }

  private struct ServerFailure {
    let until: Instant
    let probe: Question?
    var isLoop = false
  }

  /// The time after which a failed upstream returns to its configured position.
  private static let penalty = Duration.seconds(30)
  private static let attemptsMax = 3

  init(seed: UInt64) {
    random = PRNG(seed: seed)
  }

  mutating func replace(by addresses: [String]) {
    servers = addresses.map { Server(address: $0) }
  }

  /// Returns the upstreams in configured order, with unresponsive ones last and looping ones
  /// omitted.
  mutating func orderedAddresses(at now: Instant) -> ArraySlice<String> {
    for index in servers.indices where servers[index].failure.map({ $0.until <= now }) == true {
      servers[index].failure = nil
    }
    let usable =
      servers.filter { $0.failure == nil } + servers.filter { $0.failure?.isLoop == false }
    return usable.map(\.address).prefix(Self.attemptsMax)
  }

  /// Records that an upstream did not respond. If the failure is new, returns the probe to send to
  /// it.
  mutating func recordFailure(of address: String, at now: Instant) -> Question? {
    guard let index = servers.firstIndex(where: { $0.address == address && $0.failure == nil })
    else {
      return nil
    }
    let probe = DomainName("\(random.next()).\(random.next())").map { Question($0, .hinfo) }
    servers[index].failure = ServerFailure(until: now + Self.penalty, probe: probe)
    return probe
  }

  /// If an incoming question is a loop probe, marks the upstream that causes the loop and returns
  /// it.
  mutating func detectLoop(of question: Question) -> String? {
    guard question.type == .hinfo,
      let index = servers.firstIndex(where: { $0.failure?.probe == question })
    else { return nil }
    servers[index].failure?.isLoop = true
    return servers[index].address
  }
}
