public import Base

/// The results of one member's commands, in log order.
public struct CommandResults: Sendable {
  public struct RequestResult: Hashable, Sendable {
    /// The request number from the command.
    public let request: UInt64
    public let result: Result

    public init(request: UInt64, result: Result) {
      self.request = request
      self.result = result
    }
  }

  public enum Result: Hashable, Sendable {
    /// The encoded response message is this range of `buffer`.
    case response(Range<Int>)
    case rejected(KVError)
  }

  public var items: [RequestResult] = []
  public var buffer = ByteBuffer()
  /// The changes of users and roles that succeeded, whichever member proposed them.
  public internal(set) var authChanges: [AuthAuditEntry] = []

  public init() {}

  /// Removes all outcomes and keeps their memory.
  public mutating func removeAll() {
    authChanges = []
    items.removeAll(keepingCapacity: true)
    buffer.removeAll()
  }
}
