public import Base
public import EtcdAPI
public import KVStore
public import StoreServerCore

/// The calls that clients have open.
///
/// A value between sockets and core: it tells what the core hears of each call, and which ones may
/// still be answered.
public struct CallTable: Sendable {
  private struct Call {
    let method: Method
    let identity: ClientIdentity?
    var hasMessage = false
  }

  private var calls = IntegerMap<RequestOrigin, Call>()

  public init() {}

  /// Calls that are open.
  public var callCount: Int { calls.count }

  /// Those of them that end only when somebody ends them, in the order in which they began.
  public var openStreams: [RequestOrigin] {
    calls.keys.filter { calls[$0]?.method.isLongLived == true }
      .sorted { ($0.connection, $0.stream) < ($1.connection, $1.stream) }
  }

  // MARK: - What clients do

  public mutating func opened(
    _ origin: RequestOrigin, _ method: Method, identity: ClientIdentity?
  ) {
    let replaced = calls.updateValue(Call(method: method, identity: identity), forKey: origin)
    precondition(replaced == nil, "a stream carries one call")
  }

  /// Takes a message; nil: its call is over. Throws what the call must end with instead: a unary
  /// call has one request.
  public mutating func received(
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

  /// The client sends no more. Throws what the call must end with: a unary call has a request.
  public func halfClosed(_ origin: RequestOrigin) throws(EtcdStatus) -> ClientEvent? {
    guard let call = calls[origin] else { return nil }
    if call.method.isStream { return .halfClosed(origin, call.method) }
    guard call.hasMessage else { throw .noMessage }
    return nil
  }

  /// The call is over and the core did not end it, which hears of it by `.closed`: the client is
  /// gone, or was sent a status here. Nil: it was over before.
  public mutating func closed(_ origin: RequestOrigin) -> Method? {
    calls.removeValue(forKey: origin)?.method
  }

  // MARK: - What the core does

  public func method(of origin: RequestOrigin) -> Method? { calls[origin]?.method }

  /// The core ends the call; nil where it is over already.
  public mutating func ended(_ origin: RequestOrigin) -> Method? {
    calls.removeValue(forKey: origin)?.method
  }
}

extension EtcdStatus {
  /// A unary call brought a second request (grpc-go: cardinality violation).
  static let tooManyMessages = EtcdStatus(
    code: 13, text: "grpc: a unary call has exactly one request message")
  static let noMessage = EtcdStatus(
    code: 13, text: "grpc: the call ended without a request message")

  /// Returns what grpc-go says in place of a message above etcd's limit.
  static func tooLong(byteCount: Int) -> EtcdStatus {
    EtcdStatus(
      code: 8, text: "grpc: trying to send message larger than max (\(byteCount) vs. \(Int32.max))")
  }
}
