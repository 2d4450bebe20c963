package import Base
package import EtcdAPI
package import StoreClientCore

/// Opens connections to members. Every verb here and below is for the loop's thread, and handlers
/// run there, never within the verb that was given them.
package protocol MemberConnector {
  /// The connection dials with its first call, which tells where that fails.
  func connect(to endpoint: StoreEndpoint) throws(CallFailure) -> any MemberConnection
}

/// An HTTP/2 connection to one member, carrying any number of calls. It ends with the last
/// reference to it, so that calls under way outlive the client's turn to another member.
package protocol MemberConnection: AnyObject {
  /// Sends one request. `completion` runs once, unless the call is cancelled. For RangeStream it
  /// gets all messages joined, which protobuf decodes as one merged message.
  func call(
    _ method: MethodPath, _ request: Bytes, token: String?, timeout: Duration,
    completion: @escaping (Result<Bytes, CallFailure>) -> Void
  ) -> any MemberStream

  /// Opens a stream in both directions and sends its first message; it lasts until one side ends
  /// it.
  func open(
    _ method: MethodPath, _ firstMessage: Bytes, token: String?,
    handler: @escaping (StreamEvent) -> Void
  ) -> any MemberStream
}

package enum StreamEvent {
  case message(Bytes)
  /// nil: the member ended it with status OK. Nothing follows.
  case ended(CallFailure?)
}

/// A call or stream under way.
package protocol MemberStream {
  func send(_ message: Bytes)

  /// Lets the member send at most one window more, until `resume`.
  func pause()
  func resume()

  /// Ends it at once; its handler hears nothing more.
  func cancel()
}
