import Base
import EtcdAPI
import Protobuf
import StoreServerCore

/// A client's connection to one member's process.
struct ClientConnection {
  enum Owner {
    case client(Int)
    /// Requests the hash of a member's state.
    case prober
    /// Calls the member on this host immediately after the member starts. The response must have at
    /// least `minimumRevision`.
    case firstCaller(Int, minimumRevision: Int64)
    /// Changes the membership.
    case administrator
    /// Reads a backup.
    case backup
    case script
    /// No client waits for the response, so it is ignored.
    case unowned
  }

  let owner: Owner
  let host: Int
  let incarnation: Int
  var isOpen = true
  var lastArrival = Instant.start
  /// The arrival time of the last request, which keeps requests in order.
  var lastDelivery = Instant.start
  var stalledUntil = Instant.start
  var nextStream: UInt32 = 1
  /// The incomplete multi-part responses, by stream. Never iterated.
  var streamedResponses: [UInt32: (byteCount: Int, parts: [Bytes])] = [:]
}

extension SimulationWorld {
  // MARK: - Connections

  func openConnection(_ owner: ClientConnection.Owner, to host: Int) -> Int {
    connections.append(
      ClientConnection(owner: owner, host: host, incarnation: hosts[host].incarnation))
    return connections.count - 1
  }

  /// Sends a request on a new stream of the connection.
  func sendRequest(_ method: RPCMethod, _ body: Bytes, on connection: Int) {
    sendItem(.request(nextOrigin(on: connection), method, nil, body: body), on: connection)
  }

  /// Sends a request to a random member on a new connection, and returns that connection.
  @discardableResult
  func sendRequest(_ method: RPCMethod, _ body: Bytes, from owner: ClientConnection.Owner) -> Int {
    let connection = openConnection(owner, to: random.randomBelow(hosts.count))
    sendRequest(method, body, on: connection)
    return connection
  }

  /// Sends a request, half-close or cancellation to the connection's member.
  func sendItem(_ item: ClientEvent, on connection: Int) {
    let link = connections[connection]
    let arrival = max(
      max(queue.now, link.stalledUntil) + .microseconds(50 + random.randomBelow(500)),
      link.lastDelivery)
    connections[connection].lastDelivery = arrival
    queue.schedule(
      .request(host: link.host, incarnation: link.incarnation, connection: connection, item),
      at: arrival)
  }

  func nextOrigin(on connection: Int) -> RequestOrigin {
    let stream = connections[connection].nextStream
    connections[connection].nextStream += 2
    return RequestOrigin(connection: UInt64(connection) + 1, stream: stream)
  }

  func deliverRequest(_ host: Int, _ incarnation: Int, _ connection: Int, _ item: ClientEvent) {
    guard hosts[host].incarnation == incarnation, hosts[host].member != nil else {
      if connections[connection].isOpen {
        queue.schedule(.lost(connection: connection), after: .milliseconds(1))
      }
      return
    }
    deliver(hosts[host], applyingInjectedBug(item).map { .client($0) })
  }

  /// Returns the events that the member receives, after applying any injected bug to the client's
  /// request.
  private func applyingInjectedBug(_ item: ClientEvent) -> [ClientEvent] {
    guard let misbehavior, case .request(let origin, let method, _, let body) = item else {
      return [item]
    }
    do throws(ProtobufError) {
      switch (misbehavior, method) {
      case (.readsStale, .range):
        var request = try RangeRequest(decoding: body)
        request.serializable = true
        return [.request(origin, method, nil, body: request.encoded)]
      case (.writesRepeated, .put):
        let duplicate = RequestOrigin(connection: origin.connection, stream: origin.stream + 1)
        return [item, .request(duplicate, method, nil, body: body)]
      case (.leasesShortened, .leaseGrant):
        var request = try LeaseGrantRequest(decoding: body)
        request.ttl -= 1
        return [.request(origin, method, nil, body: request.encoded)]
      default:
        return [item]
      }
    } catch {
      preconditionFailure("the workload's own request cannot be read: \(error)")
    }
  }

  /// Sends a member's replies to the clients whose connections are still open.
  func sendReplies(_ batch: ReplyBatch) {
    let bytes = batch.buffer.bytes
    trace.add(bytes)
    for item in batch.items {
      switch item {
      case .message(let origin, let range):
        scheduleReply(origin, .message(stream: origin.stream, bytes[range], isLast: false))
      case .response(let origin, let range):
        scheduleReply(origin, .message(stream: origin.stream, bytes[range], isLast: true))
      case .longResponse(let origin, let count):
        connections[origin.number].streamedResponses[origin.stream] = (count, [])
      case .part(let origin, let range):
        connections[origin.number].streamedResponses[origin.stream]?.parts.append(bytes[range])
      case .end(let origin, let status): scheduleStreamEnd(origin, status)
      }
    }
  }

  private func scheduleStreamEnd(_ origin: RequestOrigin, _ status: EtcdStatus) {
    guard let long = connections[origin.number].streamedResponses.removeValue(forKey: origin.stream)
    else { return scheduleReply(origin, .end(stream: origin.stream, status)) }
    let response = Bytes(joining: long.parts)
    if response.count != long.byteCount {
      violations.append("an answer of \(long.byteCount) bytes comes with \(response.count)")
    }
    scheduleReply(origin, .message(stream: origin.stream, response, isLast: true))
  }

  private func scheduleReply(_ origin: RequestOrigin, _ reply: Reply) {
    let connection = origin.number
    guard connections.indices.contains(connection) else {
      violations.append("a reply for a connection that never was: \(origin)")
      return
    }
    let arrival = max(
      max(queue.now, connections[connection].stalledUntil)
        + .microseconds(50 + random.randomBelow(500)), connections[connection].lastArrival)
    connections[connection].lastArrival = arrival
    queue.schedule(.reply(connection: connection, reply), at: arrival)
  }

  func deliverReply(_ connection: Int, _ reply: Reply) {
    guard connections[connection].isOpen else { return }
    switch connections[connection].owner {
    case .client(let client):
      if misbehavior == .eventsLost, clients[client].isWatch(reply, on: connection),
        random.oneIn(50)
      {
        return
      }
      clients[client].handleInput(.reply(reply, connection: connection))
    case .prober: handleStateHashReply(connection, reply)
    case .firstCaller(let host, let minimumRevision):
      checkReplyAfterRestart(host, minimumRevision, reply)
    case .administrator: administrator?.received(reply, on: connection)
    case .backup: disaster?.received(reply, on: connection)
    case .script: access?.calls.received(reply, on: connection)
    case .unowned: break
    }
  }

  /// Closes a connection whose member exited. Its last replies may or may not arrive before the
  /// client notices.
  func closeFromHost(_ connection: Int) {
    guard connections[connection].isOpen else { return }
    queue.schedule(.lost(connection: connection), after: .microseconds(random.randomBelow(2_000)))
  }

  func connectionLost(_ connection: Int) {
    guard connections[connection].isOpen else { return }
    connections[connection].isOpen = false
    if case .client(let number) = connections[connection].owner {
      clients[number].handleInput(.lost(connection: connection))
    }
  }
}

extension RequestOrigin {
  /// The index of the request's connection in `SimulationWorld.connections`.
  fileprivate var number: Int { Int(connection) - 1 }
}
