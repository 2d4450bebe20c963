package import Base
package import EtcdAPI
package import StoreClientCore

/// Opens connections to members. All methods in this file must be called on the event loop's
/// thread. Handlers run on that thread, but never synchronously within the method that received
/// them.
package protocol MemberConnector {
  /// Returns a connection that dials at its first call. That call reports a dial failure.
  func connect(to endpoint: StoreEndpoint) throws(CallFailure) -> any MemberConnection
}

/// An HTTP/2 connection to one member, which carries any number of calls. It closes when its last
/// reference is released, so calls in progress survive the client's switch to another member.
package protocol MemberConnection: AnyObject {
  /// Sends one request. `completion` runs once, unless the call is cancelled. For RangeStream it
  /// gets all messages joined, which protobuf decodes as one merged message.
  func call(
    _ method: MethodPath, _ request: Bytes, token: String?, timeout: Duration,
    completion: @escaping (Result<Bytes, CallFailure>) -> Void
  ) -> any MemberStream

  /// Opens a bidirectional stream and sends its first message. The stream lasts until one side ends
  /// it.
  func openStream(
    _ method: MethodPath, _ firstMessage: Bytes, token: String?,
    handler: @escaping (StreamEvent) -> Void
  ) -> any MemberStream
}

package enum StreamEvent {
  case message(Bytes)
  /// The last event of a stream. The failure is nil if the member ended it with status OK.
  case ended(CallFailure?)
}

/// A call or stream in progress.
package protocol MemberStream {
  func send(_ message: Bytes)

  /// Stops reading until `resume` is called. The member can still send at most one flow-control
  /// window.
  func pause()
  func resume()

  /// Ends the stream immediately. Its handler is not called again.
  func cancel()
}
