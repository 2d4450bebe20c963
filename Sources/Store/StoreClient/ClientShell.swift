import Base
import EtcdAPI
import EventLoop
import StoreClientCore

/// Runs one `ClientCore` on a loop, on connections that it shares with its client's other shells.
final class ClientShell {
  private let host: CoreHost<ClientCore>
  private let loop: EventLoop
  private let connections: ConnectionTable
  private var streams: [ClientCore.Stream: any MemberStream] = [:]
  /// Kept between calls.
  private var inUse: (endpoint: Int, connection: any MemberConnection)?
  /// This is nil where the caller is told of each failure.
  var outages: OutageLog?

  /// `hear` runs on the loop's thread.
  init(
    _ configuration: ClientCore.Configuration, connections: ConnectionTable, loop: EventLoop,
    hear: @escaping (ClientCore.Report) -> Void
  ) {
    host = CoreHost(ClientCore(configuration), on: loop)
    self.connections = connections
    self.loop = loop
    host.carryOut { [weak self] effect in
      if case .tell(let report) = effect { hear(report) } else { self?.perform(effect) }
    }
  }

  func take(_ event: ClientCore.Event) { host.take(event) }

  /// For what may be the last that anybody asks of this shell: it stays until that is done.
  func cancel(_ event: ClientCore.Event) {
    host.take(event)
    loop.atTurnEnd { withExtendedLifetime(self) {} }
  }

  /// Ends everything that is under way, and all that is asked for later, with `cancelled`.
  func end() {
    host.take(.close)
    // Behind the core's last step, which lets go of the streams.
    loop.atTurnEnd { [weak self] in self?.inUse = nil }
  }

  /// Ends everything that is under way, unheard.
  func close() {
    host.close()
    for stream in streams.values { stream.cancel() }
    streams = [:]
    inUse = nil
  }

  /// Holds the member back, for who does not keep up with what a watch brings.
  func setPaused(_ isPaused: Bool, _ watch: StoreWatchID) {
    for (stream, open) in streams where stream.owner == .watch(watch) {
      if isPaused { open.pause() } else { open.resume() }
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
          case .success: self?.outages?.answered()
          case .failure(let failure): self?.judge(connection, failure)
          }
          self?.host.take(.answered(stream, result))
        }
      } catch {
        host.take(.answered(stream, .failure(error)))
      }
    case .open(let stream, let endpoint, let method, let first):
      do throws(CallFailure) {
        let connection = try connection(to: endpoint)
        streams[stream] = connection.open(method, first, token: host.core.token) {
          [weak self, weak connection] event in
          if case .ended(let failure?) = event { self?.judge(connection, failure) }
          self?.take(event, on: stream)
        }
      } catch {
        host.take(.ended(stream, error))
      }
    case .send(let stream, let message): streams[stream]?.send(message)
    case .cancel(let stream): streams.removeValue(forKey: stream)?.cancel()
    case .wake(let due): host.wake(at: due)
    case .tell: break
    }
  }

  private func take(_ event: StreamEvent, on stream: ClientCore.Stream) {
    switch event {
    case .message(let message):
      outages?.answered()
      host.take(.received(stream, message))
    case .ended(let failure):
      streams[stream] = nil
      host.take(.ended(stream, failure))
    }
  }

  /// What failed a call is not used for further ones; those under way may still be answered on it.
  private func judge(_ connection: (any MemberConnection)?, _ failure: CallFailure) {
    outages?.failed(failure, at: loop.now)
    guard failure.blamesMember, let connection else { return }
    if inUse?.connection === connection { inUse = nil }
    connections.forget(connection)
  }

  private func connection(to endpoint: Int) throws(CallFailure) -> any MemberConnection {
    if let inUse, inUse.endpoint == endpoint { return inUse.connection }
    let connection = try connections.connection(to: endpoint)
    inUse = (endpoint, connection)
    return connection
  }
}

/// A client's connections: one to each endpoint that somebody uses.
final class ConnectionTable {
  private let endpoints: [StoreEndpoint]
  private let connector: any MemberConnector
  private var open: [Int: Weak] = [:]

  private struct Weak {
    weak var connection: (any MemberConnection)?
  }

  init(_ endpoints: [StoreEndpoint], _ connector: any MemberConnector) {
    self.endpoints = endpoints
    self.connector = connector
  }

  func connection(to endpoint: Int) throws(CallFailure) -> any MemberConnection {
    if let connection = open[endpoint]?.connection { return connection }
    let connection = try connector.connect(to: endpoints[endpoint])
    open[endpoint] = Weak(connection: connection)
    return connection
  }

  func forget(_ connection: any MemberConnection) {
    for (endpoint, known) in open where known.connection === connection { open[endpoint] = nil }
  }
}
