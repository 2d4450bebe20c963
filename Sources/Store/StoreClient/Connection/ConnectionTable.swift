import Base
import EtcdAPI
import EventLoop
import Protobuf
import StoreClientCore

/// A client's connections, one for each endpoint that is in use.
final class ConnectionTable {
  private var endpoints: MemberEndpoints
  private let connector: any MemberConnector
  private var connections: [Int: WeakConnection] = [:]
  private var memberListCall: (any MemberStream)?

  private struct WeakConnection {
    weak var connection: (any MemberConnection)?
  }

  init(_ endpoints: [StoreEndpoint], _ connector: any MemberConnector) {
    self.endpoints = MemberEndpoints(endpoints)
    self.connector = connector
  }

  func connection(to endpoint: Int) throws(CallFailure) -> any MemberConnection {
    if let connection = connections[endpoint]?.connection { return connection }
    let connection = try connector.connect(to: endpoints.active[endpoint])
    connections[endpoint] = WeakConnection(connection: connection)
    return connection
  }

  /// Stops using a connection that failed.
  func remove(_ connection: any MemberConnection) {
    for (endpoint, cached) in connections where cached.connection === connection {
      connections[endpoint] = nil
      endpoints.recordFailure(of: endpoint)
    }
  }

  /// Reads the member list over an open connection after `delay`, and then periodically.
  func followMembers(after delay: Duration = .seconds(1), on loop: EventLoop) {
    _ = loop.schedule(after: delay) { [weak self] in
      guard let self else { return }
      followMembers(after: MemberEndpoints.refreshInterval, on: loop)
      let request = UnaryRequest(.memberList, MemberListRequest(linearizable: false))
      memberListCall = connections.values.compactMap(\.connection).first?
        .call(.memberList, request.body, token: nil, timeout: .seconds(5)) { [weak self] in
          guard let list = try? MemberListResponse(decoding: $0.get()) else { return }
          self?.endpoints.update(from: list)
        }
    }
  }
}
