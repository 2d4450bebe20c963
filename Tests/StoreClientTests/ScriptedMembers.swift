import Base
import EtcdAPI
import EventLoop
import Protobuf
import StoreClientCore
import Synchronization

@testable import StoreClient

/// Members that answer as a test says, and record what they were asked.
final class ScriptedMembers: Sendable {
  struct Script: Sendable {
    /// How the calls end, in order; further ones find the connection broken.
    var calls: [Result<Bytes, CallFailure>] = []
    /// What each stream brings, in order, before it falls silent.
    var streams: [[Bytes]] = []
  }

  private struct State {
    var scripts: [String: Script]
    var log: [String] = []
  }

  private let state: Mutex<State>

  init(_ scripts: [String: Script]) {
    state = Mutex(State(scripts: scripts))
  }

  /// `endpoint dial` for each connection, `endpoint method` for each call and stream, `endpoint
  /// cancel`, `endpoint pause` and `endpoint resume` for what a stream is told.
  var log: [String] { state.withLock(\.log) }

  func record(_ line: String) { state.withLock { $0.log.append(line) } }

  /// A client of these members, which uses `loop`.
  func client(
    _ endpoints: [StoreEndpoint], options: StoreClientOptions = StoreClientOptions(),
    credentials: StoreCredentials = StoreCredentials(), loop: EventLoop
  ) -> StoreClient {
    StoreClient(
      endpoints: endpoints, credentials: credentials, options: options,
      connector: ScriptedConnector(members: self, loop: loop), initialEndpoint: 0, loop: loop)
  }

  fileprivate func nextCall(_ endpoint: String) -> Result<Bytes, CallFailure>? {
    state.withLock { state in
      guard let script = state.scripts[endpoint], !script.calls.isEmpty else { return nil }
      return state.scripts[endpoint]?.calls.removeFirst()
    }
  }

  fileprivate func nextStream(_ endpoint: String) -> [Bytes]? {
    state.withLock { state in
      guard let script = state.scripts[endpoint], !script.streams.isEmpty else { return nil }
      return state.scripts[endpoint]?.streams.removeFirst()
    }
  }
}

private struct ScriptedConnector: MemberConnector {
  let members: ScriptedMembers
  let loop: EventLoop

  func connect(to endpoint: StoreEndpoint) throws(CallFailure) -> any MemberConnection {
    members.record("\(endpoint.text) dial")
    return ScriptedConnection(members: members, endpoint: endpoint.text, loop: loop)
  }
}

private final class ScriptedConnection: MemberConnection {
  private let members: ScriptedMembers
  private let endpoint: String
  private let loop: EventLoop

  init(members: ScriptedMembers, endpoint: String, loop: EventLoop) {
    self.members = members
    self.endpoint = endpoint
    self.loop = loop
  }

  func call(
    _ method: MethodPath, _ request: Bytes, token: String?, timeout: Duration,
    completion: @escaping (Result<Bytes, CallFailure>) -> Void
  ) -> any MemberStream {
    members.record("\(endpoint) \(method)" + (token.map { " token=\($0)" } ?? ""))
    let stream = ScriptedStream(members: members, endpoint: endpoint)
    let result = members.nextCall(endpoint) ?? .failure(lost)
    // Handlers never run within the verb that was given them.
    loop.submitLocally { if !stream.isCancelled { completion(result) } }
    return stream
  }

  func open(
    _ method: MethodPath, _ first: Bytes, token: String?,
    handler: @escaping (StreamEvent) -> Void
  ) -> any MemberStream {
    members.record("\(endpoint) \(method)" + (token.map { " token=\($0)" } ?? ""))
    let stream = ScriptedStream(members: members, endpoint: endpoint)
    let messages = members.nextStream(endpoint)
    loop.submitLocally { [lost] in
      guard let messages else { return handler(.ended(lost)) }
      for message in messages where !stream.isCancelled { handler(.message(message)) }
    }
    return stream
  }

  private var lost: CallFailure {
    .lost(ConnectionFailure(endpoint: endpoint, reason: "connection reset"))
  }
}

private final class ScriptedStream: MemberStream {
  private let members: ScriptedMembers
  private let endpoint: String
  private(set) var isCancelled = false

  init(members: ScriptedMembers, endpoint: String) {
    self.members = members
    self.endpoint = endpoint
  }

  func send(_ message: Bytes) { members.record("\(endpoint) send") }
  func pause() { members.record("\(endpoint) pause") }
  func resume() { members.record("\(endpoint) resume") }

  func cancel() {
    isCancelled = true
    members.record("\(endpoint) cancel")
  }
}
