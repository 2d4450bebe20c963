import Base
import DNS

/// The servers that are asked for other names, and the order in which to try them.
///
/// An upstream that forwards to this server seems silent, for the question that comes back only
/// waits for itself. So a silent upstream is asked for a random name, its probe. If that question
/// arrives here, there is a loop.
struct UpstreamServers {
  private var servers: [Server] = []
  private var random: PRNG

  private struct Server {
    let address: String
    var fault: Fault?
  }

  private struct Fault {
    let until: Instant
    let probe: Question?
    var isLoop = false
  }

  /// After this time, a faulty upstream gets its place back.
  private static let penalty = Duration.seconds(30)
  private static let attemptsMax = 3

  init(seed: UInt64) {
    random = PRNG(seed: seed)
  }

  mutating func replace(by addresses: [String]) {
    servers = addresses.map { Server(address: $0) }
  }

  /// Keeps the given order, but puts silent upstreams last and leaves loops out.
  mutating func order(at now: Instant) -> ArraySlice<String> {
    for index in servers.indices where servers[index].fault.map({ $0.until <= now }) == true {
      servers[index].fault = nil
    }
    let usable = servers.filter { $0.fault == nil } + servers.filter { $0.fault?.isLoop == false }
    return usable.map(\.address).prefix(Self.attemptsMax)
  }

  /// Notes that an upstream gave no answer. If that is news, returns the probe to send to it.
  mutating func recordFailure(of address: String, at now: Instant) -> Question? {
    guard let index = servers.firstIndex(where: { $0.address == address && $0.fault == nil }) else {
      return nil
    }
    let probe = DomainName("\(random.next()).\(random.next())").map { Question($0, .hinfo) }
    servers[index].fault = Fault(until: now + Self.penalty, probe: probe)
    return probe
  }

  /// Takes a question that has arrived. If it proves a loop, returns the upstream at fault.
  mutating func detectLoop(of question: Question) -> String? {
    guard question.type == .hinfo,
      let index = servers.firstIndex(where: { $0.fault?.probe == question })
    else { return nil }
    servers[index].fault?.isLoop = true
    return servers[index].address
  }
}
