import Base
import EtcdAPI
import StoreClientCore
import StoreServerCore

/// Runs the real store client, `ClientCore`, over simulated connections, one for each member that
/// it uses.
final class SimulatedClient {
  enum ScheduledEvent {
    /// A connection attempt to this host has completed.
    case dialed(host: Int)
    case timedOut(ClientCore.StreamID)
    /// The delayed messages of a stream arrive.
    case released(ClientCore.StreamID)
    case tick
  }

  struct Options {
    /// The host of each endpoint.
    var hosts: [Int]
    var first = 0
    var requestTimeout = Duration.seconds(5)
    /// Whether watch streams occasionally lag behind the others, as if their flow-control window
    /// were full.
    var streamsLag = false
  }

  fileprivate struct OpenStream {
    let id: ClientCore.StreamID
    let host: Int
    let method: RPCMethod
    let isCall: Bool
    /// Messages to send once there is a connection.
    var unsent: [Bytes]
    var connection: Int?
    var stream: UInt32 = 0
    var response: Bytes?
    /// The delayed messages of this stream. Other streams on the connection continue.
    var held: [Bytes]?
  }

  enum Input {
    case reply(SimulationWorld.Reply, connection: Int)
    case lost(connection: Int)
    case scheduled(ScheduledEvent)
  }

  /// The maximum delay of a stream's messages. It exceeds the lease duration, so that a standby can
  /// become leader while some of its watches lag far behind.
  static let holdMillisecondsMax = 20_000

  private unowned let world: SimulationWorld
  private let number: Int
  private let options: Options
  private var core: ClientCore
  private var random: PRNG
  /// Nil after the process has exited. Its requests still arrive, but the responses are dropped.
  private var onNotification: ((ClientCore.CallerNotification) -> Void)?
  private var connections: [Int: Int] = [:]
  private var dialing: Set<Int> = []
  private var openStreams: [OpenStream] = []
  /// The queued events. The first is being handled.
  private var events: [ClientCore.Event] = []
  /// The number of calls sent, including retries.
  private(set) var callCount = 0
  /// The input queued while the process is paused; nil if it is not paused.
  private var inbox: [Input]?

  /// `onReport` is called as soon as the bytes reach the client's host.
  init(
    world: SimulationWorld, _ options: Options, random: PRNG,
    onReport: @escaping (ClientCore.CallerNotification) -> Void
  ) {
    self.world = world
    self.options = options
    self.random = random
    self.onNotification = onReport
    var configuration = ClientCore.Configuration(
      endpointCount: options.hosts.count, initialEndpoint: options.first,
      requestTimeout: options.requestTimeout)
    configuration.plantedBug = world.clientBug
    core = ClientCore(configuration)
    number = world.clients.count
    world.clients.append(self)
  }

  // MARK: - The process

  /// Passes an event to `ClientCore` and performs the effects. As in `CoreHost`, an event caused by
  /// one effect is processed after the remaining effects.
  func handle(_ event: ClientCore.Event) {
    events.append(event)
    guard events.count == 1 else { return }
    while let next = events.first, onNotification != nil {
      var effects: [ClientCore.Effect] = []
      let moment = ClockReading(instant: world.queue.now, wall: WallTime(milliseconds: 0))
      core.step([next], at: moment, into: &effects)
      for effect in effects where onNotification != nil { perform(effect) }
      events.removeFirst()
    }
    events = []
  }

  /// Simulates process exit, which closes the connections.
  func stop() {
    onNotification = nil
    inbox = nil
    for entry in openStreams { close(entry) }
    openStreams = []
    for connection in connections.values { world.connections[connection].isOpen = false }
    connections = [:]
  }

  func pause() { inbox = inbox ?? [] }

  /// Ends a pause. Queued input is delivered before expired timers.
  func resume() {
    guard let waiting = inbox.take() else { return }
    for input in waiting where !input.isTimer { handleInput(input) }
    for input in waiting where input.isTimer { handleInput(input) }
  }

  /// Delays traffic in both directions. Nothing is lost, so a request may arrive after its sender
  /// has abandoned it.
  func stall(for duration: Duration) {
    for connection in connections.values {
      world.connections[connection].stalledUntil = world.queue.now + duration
    }
  }

  /// Breaks all connections, regardless of traffic in flight.
  func breakConnections() {
    for connection in connections.values.sorted() { world.connectionLost(connection) }
  }

  // MARK: - Effects

  private func perform(_ effect: ClientCore.Effect) {
    switch effect {
    case .call(let id, let endpoint, let method, let request, let timeout):
      callCount += 1
      world.queue.schedule(.client(number, .timedOut(id)), after: timeout)
      openStream(id, options.hosts[endpoint], method, request, isCall: true)
    case .open(let id, let endpoint, let method, let first):
      openStream(id, options.hosts[endpoint], method, first, isCall: false)
    case .send(let id, let message):
      guard let position = streamIndex(of: id) else { return }
      openStreams[position].unsent.append(message)
      sendPendingMessages(position)
    case .cancel(let id):
      if let entry = removeStream(id) { close(entry) }
    case .report(let report): onNotification?(report)
    case .wake(let due): world.queue.schedule(.client(number, .tick), at: due)
    }
  }

  private func openStream(
    _ id: ClientCore.StreamID, _ host: Int, _ method: MethodPath, _ message: Bytes, isCall: Bool
  ) {
    openStreams.append(
      OpenStream(id: id, host: host, method: RPCMethod(method), isCall: isCall, unsent: [message]))
    if connections[host] != nil {
      sendPendingMessages(openStreams.count - 1)
    } else if dialing.insert(host).inserted {
      world.queue.schedule(
        .client(number, .dialed(host: host)), after: .milliseconds(1 + random.randomBelow(30)))
    }
  }

  private func streamIndex(of id: ClientCore.StreamID) -> Int? {
    openStreams.firstIndex { $0.id == id }
  }

  private func removeStream(_ id: ClientCore.StreamID) -> OpenStream? {
    streamIndex(of: id).map { openStreams.remove(at: $0) }
  }

  private func sendPendingMessages(_ position: Int) {
    guard let connection = connections[openStreams[position].host] else { return }
    if openStreams[position].connection == nil {
      openStreams[position].connection = connection
      openStreams[position].stream = world.nextOrigin(on: connection).stream
    }
    let entry = openStreams[position]
    openStreams[position].unsent = []
    for message in entry.unsent {
      world.sendItem(.request(entry.origin, entry.method, nil, body: message), on: connection)
    }
    guard entry.isCall, entry.method.isStream else { return }
    world.sendItem(.halfClosed(entry.origin, entry.method), on: connection)
  }

  private func close(_ entry: OpenStream) {
    guard let connection = entry.connection, world.connections[connection].isOpen else { return }
    world.sendItem(.closed(entry.origin), on: connection)
  }

  // MARK: - Receiving

  func isWatch(_ reply: SimulationWorld.Reply, on connection: Int) -> Bool {
    guard case .message(let stream, _, _) = reply,
      let position = streamIndex(of: stream, on: connection)
    else { return false }
    return !openStreams[position].isCall
  }

  func handleInput(_ input: Input) {
    guard onNotification != nil else { return }
    guard inbox == nil else {
      inbox?.append(input)
      return
    }
    switch input {
    case .reply(.message(let stream, let bytes, let isLast), let connection):
      guard let position = streamIndex(of: stream, on: connection) else { return }
      handleMessage(bytes, isLast: isLast, at: position)
    case .reply(.end(let stream, let status), let connection):
      guard let position = streamIndex(of: stream, on: connection) else { return }
      let entry = openStreams.remove(at: position)
      end(entry, status == .ok ? nil : .status(status))
    case .lost(let connection): endAllStreams(on: connection)
    case .scheduled(.dialed(let host)): finishDial(host)
    case .scheduled(.timedOut(let id)):
      guard let entry = removeStream(id) else { return }
      close(entry)
      end(entry, entry.connection == nil ? .notConnected(to: entry.endpoint) : .deadline)
    case .scheduled(.released(let id)): deliverDelayedMessages(id)
    case .scheduled(.tick): handle(.tick)
    }
  }

  private func streamIndex(of stream: UInt32, on connection: Int) -> Int? {
    openStreams.firstIndex { $0.connection == connection && $0.stream == stream }
  }

  private func finishDial(_ host: Int) {
    dialing.remove(host)
    let isServing = world.hosts[host].servesClients
    if isServing { connections[host] = world.openConnection(.client(number), to: host) }
    for id in openStreams.filter({ $0.host == host && $0.connection == nil }).map(\.id) {
      // Handling one stream may end another.
      guard let position = streamIndex(of: id) else { continue }
      if isServing {
        sendPendingMessages(position)
      } else {
        let entry = openStreams.remove(at: position)
        end(entry, .notSent(entry.connectionFailure("connection refused")))
      }
    }
  }

  private func endAllStreams(on connection: Int) {
    guard let host = connections.first(where: { $0.value == connection })?.key else { return }
    connections[host] = nil
    for id in openStreams.filter({ $0.connection == connection }).map(\.id) {
      guard let entry = removeStream(id) else { continue }
      // If the member is still running, it notices the disconnect too.
      world.sendItem(.closed(entry.origin), on: connection)
      end(entry, .lost(entry.connectionFailure("connection reset")))
    }
  }

  /// Reports the end of a stream to `ClientCore`. A nil failure means status OK.
  private func end(_ entry: OpenStream, _ failure: CallFailure?) {
    guard entry.isCall else { return handle(.ended(entry.id, failure)) }
    if let failure { return handle(.responded(entry.id, .failure(failure))) }
    guard let response = entry.response else {
      world.violations.append("\(entry.method) ends with OK and without an answer")
      return
    }
    handle(.responded(entry.id, .success(response)))
  }

  private func handleMessage(_ bytes: Bytes, isLast: Bool, at position: Int) {
    if openStreams[position].isCall {
      openStreams[position].response = bytes
      if isLast { end(openStreams.remove(at: position), nil) }
    } else {
      receiveStreamMessage(bytes, at: position)
    }
  }

  // MARK: - Lagging streams

  /// The next stream that reports a key with this prefix is delayed for the maximum time.
  var laggingKeyPrefix: String?

  /// Delivers or delays a message. Order is preserved within a stream, but not between the streams
  /// of a connection.
  private func receiveStreamMessage(_ bytes: Bytes, at position: Int) {
    if openStreams[position].held != nil {
      openStreams[position].held?.append(bytes)
    } else if let prefix = laggingKeyPrefix, !world.isFaultFree, bytes.text.contains(prefix) {
      laggingKeyPrefix = nil
      delayMessage(bytes, at: position, milliseconds: Self.holdMillisecondsMax)
    } else if options.streamsLag, !world.isFaultFree, random.randomBool(world.plan.streamDelayRate)
    {
      let longest = random.pick([200, 200, 4_000, Self.holdMillisecondsMax])
      delayMessage(bytes, at: position, milliseconds: 1 + random.randomBelow(longest))
    } else {
      handle(.received(openStreams[position].id, bytes))
    }
  }

  private func delayMessage(_ bytes: Bytes, at position: Int, milliseconds: Int) {
    openStreams[position].held = [bytes]
    world.queue.schedule(
      .client(number, .released(openStreams[position].id)), after: .milliseconds(milliseconds))
  }

  private func deliverDelayedMessages(_ id: ClientCore.StreamID) {
    guard let position = streamIndex(of: id) else { return }
    for bytes in openStreams[position].held.take() ?? [] { handle(.received(id, bytes)) }
  }
}

extension SimulatedClient.OpenStream {
  fileprivate var origin: RequestOrigin {
    RequestOrigin(connection: UInt64((connection ?? 0) + 1), stream: stream)
  }

  fileprivate var endpoint: String { "m\(host + 1)" }

  fileprivate func connectionFailure(_ reason: String) -> ConnectionFailure {
    ConnectionFailure(endpoint: endpoint, reason: reason)
  }
}

extension SimulatedClient.Input {
  fileprivate var isTimer: Bool {
    switch self {
    case .scheduled(.timedOut), .scheduled(.tick): true
    case .scheduled, .reply, .lost: false
    }
  }
}

extension RPCMethod {
  /// Only the methods that simulated clients call are supported.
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
