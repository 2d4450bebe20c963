import Base
import EtcdAPI
import EventLoop
import StoreClientCore

/// Runs one `ClientCore` on an event loop and performs its I/O. All runners of a client share
/// connections.
final class ClientCoreRunner {
  private let host: CoreHost<ClientCore>
  private let loop: EventLoop
  private let connections: ConnectionTable
  private var streams: [ClientCore.StreamID: any MemberStream] = [:]
  private var currentConnection: (endpoint: Int, connection: any MemberConnection)?
  /// The log of store outages. Nil if each failure is reported to the caller instead.
  var outages: ConnectionOutageLogger?

  /// `onReport` runs on the loop's thread.
  init(
    _ configuration: ClientCore.Configuration, connections: ConnectionTable, loop: EventLoop,
    onReport: @escaping (ClientCore.CallerNotification) -> Void
  ) {
    host = CoreHost(ClientCore(configuration), on: loop)
    self.connections = connections
    self.loop = loop
    host.setEffectHandler { [weak self] effect in
      if case .report(let report) = effect { onReport(report) } else { self?.perform(effect) }
    }
  }

  func handle(_ event: ClientCore.Event) { host.enqueue(event) }

  /// Submits a cancellation event, and keeps this runner alive until the event is processed.
  func cancel(_ event: ClientCore.Event) {
    host.enqueue(event)
    loop.atIterationEnd { withExtendedLifetime(self) {} }
  }

  /// Fails all current and future operations with `cancelled`.
  func cancelAll() {
    host.enqueue(.close)
    // Release the connection after `ClientCore` has handled `close`, which releases the streams.
    loop.atIterationEnd { [weak self] in self?.currentConnection = nil }
  }

  /// Stops all operations in progress without reporting results.
  func close() {
    host.close()
    for stream in streams.values { stream.cancel() }
    streams = [:]
    currentConnection = nil
  }

  /// Pauses or resumes a watch stream, to apply backpressure for a slow consumer.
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
          case .failure(let failure): self?.handleConnectionFailure(connection, failure)
          }
          self?.host.enqueue(.responded(stream, result))
        }
      } catch {
        host.enqueue(.responded(stream, .failure(error)))
      }
    case .open(let stream, let endpoint, let method, let firstMessage):
      do throws(CallFailure) {
        let connection = try connection(to: endpoint)
        streams[stream] = connection.openStream(method, firstMessage, token: host.core.token) {
          [weak self, weak connection] event in
          if case .ended(let failure?) = event {
            self?.handleConnectionFailure(connection, failure)
          }
          self?.handle(event, on: stream)
        }
      } catch {
        host.enqueue(.ended(stream, error))
      }
    case .send(let stream, let message): streams[stream]?.send(message)
    case .cancel(let stream): streams.removeValue(forKey: stream)?.cancel()
    case .wake(let due): host.scheduleTick(at: due)
    case .report: break
    }
  }

  private func handle(_ event: StreamEvent, on stream: ClientCore.StreamID) {
    switch event {
    case .message(let message):
      outages?.recordResponse()
      host.enqueue(.received(stream, message))
    case .ended(let failure):
      streams[stream] = nil
      host.enqueue(.ended(stream, failure))
    }
  }

  /// Stops using a failed connection for new calls. Calls in progress may still complete on it.
  private func handleConnectionFailure(
    _ connection: (any MemberConnection)?, _ failure: CallFailure
  ) {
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
