import Base
import EtcdAPI
import StoreClientCore
import StoreServerCore

/// Runs the product's own client of the store, `ClientCore`, on simulated connections: one to each
/// member that it turns to.
final class SimulatedClient {
  enum Happening {
    /// The answer to a wish for a connection to this host has come.
    case dialled(host: Int)
    case timedOut(ClientCore.Stream)
    /// What a stream held back arrives.
    case released(ClientCore.Stream)
    case tick
  }

  struct Setting {
    /// The members to ask, by endpoint.
    var hosts: [Int]
    var first = 0
    var requestTimeout = Duration.seconds(5)
    /// Watch streams fall behind the others now and then, as when their window is full.
    var fallsBehind = false
  }

  /// A stream of the core from its opening to its end.
  fileprivate struct Open {
    let id: ClientCore.Stream
    let host: Int
    let method: Method
    let isCall: Bool
    /// Sent as soon as there is a connection.
    var unsent: [Bytes]
    var connection: Int?
    var stream: UInt32 = 0
    var answer: Bytes?
    /// What the stream holds back, while the connection's others go on.
    var held: [Bytes]?
  }

  fileprivate enum Input {
    case reply(World.Reply, connection: Int)
    case lost(connection: Int)
    case happening(Happening)
  }

  /// Longer than a lease: a standby may win while some of its watches are far behind.
  static let holdMillisecondsMax = 20_000

  private unowned let world: World
  private let number: Int
  private let setting: Setting
  private var core: ClientCore
  private var random: PRNG
  /// Nil once the process is gone: what it sent still arrives, and nobody hears the answers.
  private var hear: ((ClientCore.Report) -> Void)?
  private var connections: [Int: Int] = [:]
  private var dialling: Set<Int> = []
  private var open: [Open] = []
  /// The first one is being handled.
  private var events: [ClientCore.Event] = []
  /// Calls that it made, repeated ones too.
  private(set) var callCount = 0
  /// What reached a process that stands still.
  private var inbox: [Input]?

  /// `hear` is called as soon as the client's machine has the bytes.
  init(
    world: World, _ setting: Setting, random: PRNG, hear: @escaping (ClientCore.Report) -> Void
  ) {
    self.world = world
    self.setting = setting
    self.random = random
    self.hear = hear
    var configuration = ClientCore.Configuration(
      endpointCount: setting.hosts.count, first: setting.first,
      requestTimeout: setting.requestTimeout)
    configuration.plantedBug = world.clientBug
    core = ClientCore(configuration)
    number = world.clients.count
    world.clients.append(self)
  }

  // MARK: - The process

  /// What an effect causes is stepped behind all effects of its step, as `CoreHost` does it.
  func take(_ event: ClientCore.Event) {
    events.append(event)
    guard events.count == 1 else { return }
    while let next = events.first, hear != nil {
      var effects: [ClientCore.Effect] = []
      let moment = Moment(instant: world.queue.now, wall: WallTime(milliseconds: 0))
      core.step([next], at: moment, into: &effects)
      for effect in effects where hear != nil { perform(effect) }
      events.removeFirst()
    }
    events = []
  }

  /// The process is gone; its machine closes the connections.
  func stop() {
    hear = nil
    inbox = nil
    for one in open { close(one) }
    open = []
    for connection in connections.values { world.connections[connection].isOpen = false }
    connections = [:]
  }

  func pause() { inbox = inbox ?? [] }

  /// What came in is read first, then the timers are found due.
  func resume() {
    guard let waiting = inbox else { return }
    inbox = nil
    for input in waiting where !input.isTimer { take(input) }
    for input in waiting where input.isTimer { take(input) }
  }

  /// Bytes wait on the way, in both directions, and then all arrive: what was sent before is only
  /// late, though its sender may have given it up.
  func stall(for duration: Duration) {
    for connection in connections.values {
      world.connections[connection].clearFrom = world.queue.now + duration
    }
  }

  /// The connections break under whatever is on its way.
  func breakConnections() {
    for connection in connections.values.sorted() { world.connectionLost(connection) }
  }

  // MARK: - Effects

  private func perform(_ effect: ClientCore.Effect) {
    switch effect {
    case .call(let id, let endpoint, let method, let request, let timeout):
      callCount += 1
      world.queue.plan(.client(number, .timedOut(id)), after: timeout)
      begin(id, setting.hosts[endpoint], method, request, isCall: true)
    case .open(let id, let endpoint, let method, let first):
      begin(id, setting.hosts[endpoint], method, first, isCall: false)
    case .send(let id, let message):
      guard let place = place(of: id) else { return }
      open[place].unsent.append(message)
      send(place)
    case .cancel(let id):
      guard let place = place(of: id) else { return }
      close(open.remove(at: place))
    case .tell(let report): hear?(report)
    case .wake(let due): world.queue.plan(.client(number, .tick), at: due)
    }
  }

  private func begin(
    _ id: ClientCore.Stream, _ host: Int, _ method: MethodPath, _ message: Bytes, isCall: Bool
  ) {
    open.append(
      Open(id: id, host: host, method: Method(method), isCall: isCall, unsent: [message]))
    if connections[host] != nil {
      send(open.count - 1)
    } else if dialling.insert(host).inserted {
      world.queue.plan(
        .client(number, .dialled(host: host)), after: .milliseconds(1 + random.below(30)))
    }
  }

  private func place(of id: ClientCore.Stream) -> Int? { open.firstIndex { $0.id == id } }

  private func send(_ place: Int) {
    guard let connection = connections[open[place].host] else { return }
    if open[place].connection == nil {
      open[place].connection = connection
      open[place].stream = world.nextOrigin(on: connection).stream
    }
    let one = open[place]
    open[place].unsent = []
    for message in one.unsent {
      world.sendItem(.request(one.origin, one.method, nil, body: message), on: connection)
    }
    guard one.isCall, one.method.isStream else { return }
    world.sendItem(.halfClosed(one.origin, one.method), on: connection)
  }

  private func close(_ one: Open) {
    guard let connection = one.connection, world.connections[connection].isOpen else { return }
    world.sendItem(.closed(one.origin), on: connection)
  }

  // MARK: - What comes in

  func received(_ reply: World.Reply, on connection: Int) {
    take(.reply(reply, connection: connection))
  }

  /// Whether the reply belongs to a watch.
  func isWatch(_ reply: World.Reply, on connection: Int) -> Bool {
    guard case .message(let stream, _, _) = reply, let place = place(of: stream, on: connection)
    else { return false }
    return !open[place].isCall
  }

  func lost(_ connection: Int) { take(.lost(connection: connection)) }
  func happen(_ happening: Happening) { take(.happening(happening)) }

  private func take(_ input: Input) {
    guard hear != nil else { return }
    guard inbox == nil else {
      inbox?.append(input)
      return
    }
    switch input {
    case .reply(.message(let stream, let bytes, let isLast), let connection):
      guard let place = place(of: stream, on: connection) else { return }
      message(bytes, isLast: isLast, at: place)
    case .reply(.end(let stream, let status), let connection):
      guard let place = place(of: stream, on: connection) else { return }
      let one = open.remove(at: place)
      end(one, status == .ok ? nil : .status(status))
    case .lost(let connection): endAll(on: connection)
    case .happening(.dialled(let host)): dialled(host)
    case .happening(.timedOut(let id)):
      guard let place = place(of: id) else { return }
      let one = open.remove(at: place)
      close(one)
      end(one, one.connection == nil ? .notConnected(to: one.endpoint) : .deadline)
    case .happening(.released(let id)): release(id)
    case .happening(.tick): take(.tick)
    }
  }

  private func place(of stream: UInt32, on connection: Int) -> Int? {
    open.firstIndex { $0.connection == connection && $0.stream == stream }
  }

  private func dialled(_ host: Int) {
    dialling.remove(host)
    let isServing = world.hosts[host].servesClients
    if isServing { connections[host] = world.openConnection(.client(number), to: host) }
    for id in open.filter({ $0.host == host && $0.connection == nil }).map(\.id) {
      // What one of them causes may end another one.
      guard let place = place(of: id) else { continue }
      if isServing {
        send(place)
      } else {
        let one = open.remove(at: place)
        end(one, .notSent(one.failure("connection refused")))
      }
    }
  }

  private func endAll(on connection: Int) {
    guard let host = connections.first(where: { $0.value == connection })?.key else { return }
    connections[host] = nil
    for id in open.filter({ $0.connection == connection }).map(\.id) {
      guard let place = place(of: id) else { continue }
      let one = open.remove(at: place)
      // Where the member still runs, it notices as well.
      world.sendItem(.closed(one.origin), on: connection)
      end(one, .lost(one.failure("connection reset")))
    }
  }

  /// Nil: with status OK.
  private func end(_ one: Open, _ failure: CallFailure?) {
    guard one.isCall else { return take(.ended(one.id, failure)) }
    if let failure { return take(.answered(one.id, .failure(failure))) }
    guard let answer = one.answer else {
      world.violations.append("\(one.method) ends with OK and without an answer")
      return
    }
    take(.answered(one.id, .success(answer)))
  }

  private func message(_ bytes: Bytes, isLast: Bool, at place: Int) {
    if open[place].isCall {
      open[place].answer = bytes
      if isLast { end(open.remove(at: place), nil) }
    } else {
      arrived(bytes, at: place)
    }
  }

  // MARK: - Streams that fall behind

  /// The next stream that tells of a key with this prefix is held for the longest time.
  var lagsBehind: String?

  /// Streams of one connection are ordered each by itself, not among each other.
  private func arrived(_ bytes: Bytes, at place: Int) {
    if open[place].held != nil {
      open[place].held?.append(bytes)
    } else if let prefix = lagsBehind, !world.isCalm, bytes.text.contains(prefix) {
      lagsBehind = nil
      hold(bytes, at: place, milliseconds: Self.holdMillisecondsMax)
    } else if setting.fallsBehind, !world.isCalm, random.chance(world.plan.streamHolds) {
      let longest = [200, 200, 4_000, Self.holdMillisecondsMax][random.below(4)]
      hold(bytes, at: place, milliseconds: 1 + random.below(longest))
    } else {
      take(.received(open[place].id, bytes))
    }
  }

  private func hold(_ bytes: Bytes, at place: Int, milliseconds: Int) {
    open[place].held = [bytes]
    world.queue.plan(.client(number, .released(open[place].id)), after: .milliseconds(milliseconds))
  }

  /// The stream goes on: what it held arrives at once.
  private func release(_ id: ClientCore.Stream) {
    guard let place = place(of: id), let held = open[place].held else { return }
    open[place].held = nil
    for bytes in held { take(.received(id, bytes)) }
  }
}

extension SimulatedClient.Open {
  fileprivate var origin: RequestOrigin {
    RequestOrigin(connection: UInt64((connection ?? 0) + 1), stream: stream)
  }

  fileprivate var endpoint: String { "m\(host + 1)" }

  fileprivate func failure(_ reason: String) -> ConnectionFailure {
    ConnectionFailure(endpoint: endpoint, reason: reason)
  }
}

extension SimulatedClient.Input {
  fileprivate var isTimer: Bool {
    switch self {
    case .happening(.timedOut), .happening(.tick): true
    case .happening, .reply, .lost: false
    }
  }
}

extension Method {
  /// The calls that clients make here.
  fileprivate init(_ path: MethodPath) {
    switch path {
    case .range: self = .range
    case .put: self = .put
    case .deleteRange: self = .deleteRange
    case .txn: self = .transaction
    case .compact: self = .compact
    case .watch: self = .watch
    case .leaseGrant: self = .leaseGrant
    case .leaseRevoke: self = .leaseRevoke
    case .leaseKeepAlive: self = .leaseKeepAlive
    case .leaseTimeToLive: self = .leaseTimeToLive
    default: preconditionFailure("no simulated client calls \(path)")
    }
  }
}
