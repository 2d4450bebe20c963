import Base
import Benchmark
import EtcdAPI
import EventLoop
import Linux
import Protobuf

/// The way in which clients call the store.
enum StoreBenchWorkload: String {
  /// gRPC without authentication.
  case plain
  /// The JSON gateway over HTTP/1.1, with one keep-alive connection per client.
  case gateway
  /// gRPC with the simple token of a user whose role covers only the benchmark's keys.
  case auth

  /// Prepares a new cluster. Returns the token that clients must send, if any.
  func prepare(_ endpoints: [SocketAddress]) throws -> Bytes? {
    guard self == .auth, let endpoint = endpoints.first else { return nil }
    let loop = try EventLoop()
    let connection = try CallConnection(to: endpoint, loop: loop)
    defer { connection.close() }
    for name in ["root", "bench"] {
      _ = try connection.send(.roleAdd, AuthRoleAddRequest(name: name))
      _ = try connection.send(.userAdd, AuthUserAddRequest(name: name, password: name))
      _ = try connection.send(.userGrantRole, AuthUserGrantRoleRequest(user: name, role: name))
    }
    // The keys consist of digits, and ":" follows "9".
    let keys = AuthPermission(permType: .readwrite, key: "0", rangeEnd: ":")
    _ = try connection.send(
      .roleGrantPermission, AuthRoleGrantPermissionRequest(name: "bench", perm: keys))
    _ = try connection.send(.authEnable, AuthEnableRequest())
    let response = try connection.send(
      .authenticate, AuthenticateRequest(name: "bench", password: "bench"))
    // A linearizable read also makes each member apply the changes above before the load starts.
    for endpoint in endpoints {
      let other = try CallConnection(to: endpoint, loop: loop)
      defer { other.close() }
      guard (try? other.send(.range, RangeRequest(key: "0"))) == nil else {
        throw BenchError.checkFailed("a read without a token succeeded after auth was enabled")
      }
    }
    return Bytes(try AuthenticateResponse(decoding: response).token)
  }
}
