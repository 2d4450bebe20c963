import Base
import EtcdAPI

/// A connection of the load generator. It reports each response to the generator.
protocol LoadConnection: AnyObject {
  var isConnected: Bool { get }

  /// Queues a request of a client. It is sent by `flush`, or after the current input is handled.
  func put(_ request: PutRequest, of client: Int)
  func range(_ request: RangeRequest, of client: Int)
  func flush()
  func close()

  /// Returns the keys and values in the response to a range request.
  func keyValues(in response: Bytes) throws -> [KeyValue]
}
