public import Base
public import KVStore

/// A password operation, which is too slow to run on the event loop.
public struct PasswordJob: Sendable {
  public enum Operation: Sendable {
    /// Compare the password with the hash, and respond to the Authenticate call with a token for
    /// this auth revision. The hash is empty if the user does not exist.
    case verify(user: Bytes, hash: Bytes, revision: UInt64)
    /// Hash the password, then pass the result of `request(with:)` to the member.
    case hash(RPCMethod, ClientIdentity?, request: Bytes)
  }

  public let origin: RequestOrigin
  public let password: Bytes
  public let operation: Operation
}
