import Base
import EtcdAPI
import EventLoop
import StoreClientCore

/// Runs one `ClientCore` on a loop, on connections that it shares with its client's other shells.
final class ClientCoreRunner {
  private let host: CoreHost<ClientCore>
  private let loop: EventLoop
  private let connections: ConnectionTable
  private var streams: [ClientCore.Stream: any MemberStream] = [:]
  /// Kept between calls.
  private var currentConnection: (endpoint: Int, connection: any MemberConnection)?
  /// This is nil where the caller is told of each failure.
  var outages: OutageLog?

  /// `onReport` runs on the loop's thread.
  init(
    _ configuration: ClientCore.Configuration, connections: ConnectionTable, loop: EventLoop,
    onReport: @escaping (ClientCore.Report) -> Void
  ) {
    host = CoreHost(ClientCore(configuration), on: loop)
    self.connections = connections
    self.loop = loop
    host.setEffectHandler { [weak self] effect in
      if case .report(let report) = effect { onReport(report) } else { self?.perform(effect) }
    }
  }

  func handle(_ event: ClientCore.Event) { host.enqueue(event) }

  /// For what may be the last that anybody asks of this shell: it stays until that is done.
  func cancel(_ event: ClientCore.Event) {
    host.enqueue(event)
    loop.atIterationEnd { withExtendedLifetime(self) {} }
  }

  /// Ends everything that is under way, and all that is asked for later, with `cancelled`.
  func cancelAll() {
    host.enqueue(.close)
    // Behind the core's last step, which lets go of the streams.
    loop.atIterationEnd { [weak self] in self?.currentConnection = nil }
  }

  /// Ends everything that is under way, unheard.
  func close() {
    host.close()
    for stream in streams.values { stream.cancel() }
    streams = [:]
    currentConnection = nil
  }

  /// Holds the member back, for who does not keep up with what a watch brings.
  func setPaused(_ isPaused: Bool, _ watch: StoreWatchID) {
    for (stream, memberStream) in streams where stream.owner == .watch(watch) {
      if isPaused { memberStream.pause() } else { memberStream.resume() }
    }
  }

  private func perform(_ effect: ClientCore.Effect) {
    switch effect {
    case .call(let stream, let endpoint, let method, let request, let timeout):
      do throws(CallFailure) {
        let connection = try connection(to: endpoint)
        // etcd rejects even Authenticate if it carries an expired token.
        let token = method == .authenticate ? nil : host.core.token
        streams[stream] = connection.call(method, request, token: token, timeout: timeout) {
          [weak self, weak connection] result in
          self?.streams[stream] = nil
          switch result {
          case .success: self?.outages?.recordResponse()
          case .failure(let failure): self?.handleFailure(connection, failure)
          }
          self?.host.enqueue(.responded(stream, result))
        }
      } catch {
        host.enqueue(.responded(stream, .failure(error)))
      }
    case .open(let stream, let endpoint, let method, let firstMessage):
      do throws(CallFailure) {
        let connection = try connection(to: endpoint)
        streams[stream] = connection.open(method, firstMessage, token: host.core.token) {
          [weak self, weak connection] event in
          if case .ended(let failure?) = event { self?.handleFailure(connection, failure) }
          self?.handle(event, on: stream)
        }
      } catch {
        host.enqueue(.ended(stream, error))
      }
    case .send(let stream, let message): streams[stream]?.send(message)
    case .cancel(let stream): streams.removeValue(forKey: stream)?.cancel()
    case .wake(let due): host.wake(at: due)
    case .report: break
    }
  }

  private func handle(_ event: StreamEvent, on stream: ClientCore.Stream) {
    switch event {
    case .message(let message):
      outages?.recordResponse()
      host.enqueue(.received(stream, message))
    case .ended(let failure):
      streams[stream] = nil
      host.enqueue(.ended(stream, failure))
    }
  }

  /// What failed a call is not used for further ones; those under way may still be answered on it.
  private func handleFailure(_ connection: (any MemberConnection)?, _ failure: CallFailure) {
    outages?.recordFailure(failure, at: loop.now)
    guard failure.requiresFailover, let connection else { return }
    if currentConnection?.connection === connection { currentConnection = nil }
    connections.remove(connection)
  }

  private func connection(to endpoint: Int) throws(CallFailure) -> any MemberConnection {
    if let currentConnection, currentConnection.endpoint == endpoint {
      return currentConnection.connection
    }
    let connection = try connections.connection(to: endpoint)
    currentConnection = (endpoint, connection)
    return connection
  }
}

/// A client's connections: one to each endpoint that somebody uses.
final class ConnectionTable {
  private let endpoints: [StoreEndpoint]
  private let connector: any MemberConnector
  private var connections: [Int: Weak] = [:]

  private struct Weak {
    weak var connection: (any MemberConnection)?
  }

  init(_ endpoints: [StoreEndpoint], _ connector: any MemberConnector) {
    self.endpoints = endpoints
    self.connector = connector
  }

  func connection(to endpoint: Int) throws(CallFailure) -> any MemberConnection {
    if let connection = connections[endpoint]?.connection { return connection }
    let connection = try connector.connect(to: endpoints[endpoint])
    connections[endpoint] = Weak(connection: connection)
    return connection
  }

  func remove(_ connection: any MemberConnection) {
    for (endpoint, cached) in connections where cached.connection === connection {
      connections[endpoint] = nil
    }
  }
}
