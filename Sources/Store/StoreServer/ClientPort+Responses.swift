import Base
import EtcdAPI
import HTTP
import StoreServerCore
import Transport

/// Sends the `StoreMember`'s responses to gRPC and JSON gateway clients.
extension ClientPort {
  func deliver(_ batch: ReplyBatch) {
    var batch = batch
    let bytes = batch.buffer.take()
    for item in batch.items {
      switch item {
      case .message(let origin, let range): deliver(message: bytes[range], to: origin)
      case .response(let origin, let range): deliver(response: bytes[range], to: origin)
      case .longResponse(let origin, let count): beginLongResponse(byteCount: count, to: origin)
      case .part(let origin, let range):
        writeToCall(to: origin) {
          $0.sendMessagePart(bytes[range], on: origin.id)
        } json: {
          sendJSON(bytes[range], isPart: true, to: origin)
        }
      case .end(let origin, let status): deliver(end: status, to: origin)
      }
    }
  }

  private func deliver(message: Bytes, to origin: RequestOrigin) {
    guard let method = calls.method(of: origin) else { return }
    if method == .snapshot { checksums.addMessage(message, to: origin) }
    owner?.metrics.recordSentMessage(method)
    send(message, to: origin)
  }

  private func send(_ message: Bytes, to origin: RequestOrigin) {
    writeToCall(to: origin) {
      $0.sendMessage(message, on: origin.id)
    } json: {
      sendJSON(message, isPart: false, to: origin)
    }
  }

  private func beginLongResponse(byteCount: Int, to origin: RequestOrigin) {
    guard calls.method(of: origin) != nil else { return }
    guard byteCount <= Int32.max else {
      return rejectCall(origin, .messageTooLarge(byteCount: byteCount))
    }
    // A JSON response uses chunked encoding, so its length is not sent.
    writeToCall(to: origin) {
      $0.startMessage(byteCount: UInt32(byteCount), on: origin.id)
    } json: {
    }
  }

  /// Writes to a call that stays open, and notifies the member if the client reads too slowly.
  private func writeToCall(to origin: RequestOrigin, grpc: (HTTPServer) -> Void, json: () -> Void) {
    guard calls.method(of: origin) != nil, let server else { return }
    // An HTTP/1.1 connection can become congested between writes, while its output is being
    // encrypted. So the member is notified after every congested gateway write, not only when the
    // congestion starts.
    var isCoreInformed = false
    if isGatewayCall(origin) {
      json()
      if gatewayCalls[origin]?.socket?.isCongested == true { owner?.handle(.congested(origin)) }
    } else {
      isCoreInformed = server.isCongested(origin.id)
      grpc(server)
    }
    if !isCoreInformed, server.isCongested(origin.id) { owner?.handle(.congested(origin)) }
  }

  func deliver(response: Bytes, to origin: RequestOrigin) {
    guard origin.connection != HealthProbeTracker.connection else {
      return handleProbeRead(origin, .ok)
    }
    guard let method = calls.removeCompletedCall(origin) else { return }
    if !streamsRequiringLeader.isEmpty { streamsRequiringLeader.remove(origin) }
    owner?.metrics.recordCallEnd(method, code: 0)
    guard let call = removeGatewayCall(origin) else {
      server?.sendUnaryResponse(response, on: origin.id)
      return
    }
    finishCall(call, response: response, on: origin.id)
  }

  private func deliver(end status: EtcdStatus, to origin: RequestOrigin) {
    guard origin.connection != HealthProbeTracker.connection else {
      return handleProbeRead(origin, status)
    }
    if let last = checksums.takeChecksumMessage(origin), status == .ok { send(last, to: origin) }
    guard let method = calls.removeCompletedCall(origin) else { return }
    if !streamsRequiringLeader.isEmpty { streamsRequiringLeader.remove(origin) }
    owner?.metrics.recordCallEnd(method, code: status.code)
    sendStatus(status, to: origin)
  }

  func sendStatus(_ status: EtcdStatus, to origin: RequestOrigin) {
    guard let call = removeGatewayCall(origin) else {
      server?.sendStatus(GRPCStatus(status), on: origin.id)
      return
    }
    finishCall(call, status: status, on: origin.id)
  }
}
