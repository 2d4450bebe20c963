/// The result of a call: a gRPC status code and etcd's message, which clients match on.
public struct EtcdStatus: Error, Hashable, Sendable {
  /// The gRPC status code, 0...16.
  public let code: UInt32
  public let text: String

  public init(code: UInt32, text: String) {
    self.code = code
    self.text = text
  }

  public static let ok = EtcdStatus(code: 0, text: "")
}
