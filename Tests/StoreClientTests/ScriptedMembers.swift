import Base
import EtcdAPI
import EventLoop
import Protobuf
import StoreClientCore
import Synchronization

@testable import StoreClient

/// Fake members that respond as a test scripts them, and record their requests.
final class ScriptedMembers: Sendable {
  struct Script: Sendable {
    /// The results of the calls, in order. Further calls fail with a broken connection.
    var calls: [Result<Bytes, CallFailure>] = []
    /// The messages that each stream delivers before it goes idle.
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

  /// The log: `endpoint dial` for each connection, `endpoint method` for each call and stream, and
  /// `endpoint cancel`, `endpoint pause` or `endpoint resume` for stream operations.
  var log: [String] { state.withLock(\.log) }

  func record(_ line: String) { state.withLock { $0.log.append(line) } }

  /// Returns a client of these members that uses `loop`.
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
    // Handlers never run synchronously within the method that received them.
    loop.submitLocally { if !stream.isCancelled { completion(result) } }
    return stream
  }

  func openStream(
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
