public import Base
public import EtcdAPI
public import KVStore
public import StoreServerCore

/// Tracks the open calls of clients.
///
/// It converts socket activity to events for the `StoreMember`, and records which calls can still
/// receive a response.
public struct CallTable: Sendable {
  private struct Call {
    let method: RPCMethod
    let identity: ClientIdentity?
    var hasMessage = false
  }

  private var calls = IntegerMap<RequestOrigin, Call>()

  public init() {}

  public var callCount: Int { calls.count }

  /// The open long-lived streams, ordered by connection and stream ID.
  public var openStreams: [RequestOrigin] {
    calls.keys.filter { calls[$0]?.method.isLongLived == true }
      .sorted { ($0.connection, $0.stream) < ($1.connection, $1.stream) }
  }

  // MARK: - Client events

  public mutating func recordOpened(
    _ origin: RequestOrigin, _ method: RPCMethod, identity: ClientIdentity?
  ) {
    let replaced = calls.updateValue(Call(method: method, identity: identity), forKey: origin)
    precondition(replaced == nil, "a stream carries one call")
  }

  /// Returns the `StoreMember`'s event for a request message, or nil if the call has ended. Throws
  /// if a unary call receives a second message.
  public mutating func handleMessage(
    _ body: Bytes, on origin: RequestOrigin
  ) throws(EtcdStatus) -> ClientEvent? {
    guard let index = calls.index(forKey: origin) else { return nil }
    let call = calls[at: index]
    if !call.method.isStream {
      guard !call.hasMessage else { throw .tooManyMessages }
      calls[at: index].hasMessage = true
    }
    return .request(origin, call.method, call.identity, body: body)
  }

  /// Handles the end of a client's messages. Throws if a unary call has received no request.
  ///
  /// It is `mutating` only so that the owning class borrows the table instead of copying it.
  public mutating func handleHalfClose(_ origin: RequestOrigin) throws(EtcdStatus) -> ClientEvent? {
    guard let index = calls.index(forKey: origin) else { return nil }
    let method = calls[at: index].method
    if method.isStream { return .halfClosed(origin, method) }
    guard calls[at: index].hasMessage else { throw .noMessage }
    return nil
  }

  /// Removes a call that the client cancelled or the server rejected. The `StoreMember` must then
  /// be sent `.closed`. Returns nil if the call had already ended.
  public mutating func removeAbortedCall(_ origin: RequestOrigin) -> RPCMethod? {
    calls.removeValue(forKey: origin)?.method
  }

  // MARK: - Member events

  public func method(of origin: RequestOrigin) -> RPCMethod? { calls[origin]?.method }

  /// Removes a call that the `StoreMember` has completed. Returns nil if it had already ended.
  public mutating func removeCompletedCall(_ origin: RequestOrigin) -> RPCMethod? {
    calls.removeValue(forKey: origin)?.method
  }
}

extension EtcdStatus {
  /// The status for a unary call that receives a second request (a cardinality violation in
  /// grpc-go).
  static let tooManyMessages = EtcdStatus(
    code: 13, text: "grpc: a unary call has exactly one request message")
  static let noMessage = EtcdStatus(
    code: 13, text: "grpc: the call ended without a request message")

  /// Returns grpc-go's error for a message that exceeds etcd's size limit.
  static func messageTooLarge(byteCount: Int) -> EtcdStatus {
    EtcdStatus(
      code: 8, text: "grpc: trying to send message larger than max (\(byteCount) vs. \(Int32.max))")
  }
}
