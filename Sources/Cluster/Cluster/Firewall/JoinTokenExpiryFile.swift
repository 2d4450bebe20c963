import Base
import ClusterCore
import CommandKit
import Linux

/// The file that records when the last join token expires. Until then, a control plane host's
/// firewall accepts connections to the bootstrap server from any address.
struct JoinTokenExpiryFile {
  static let fileName = "join-token-expiry"
  private let directory: ClusterDirectory

  init(_ directory: ClusterDirectory) {
    self.directory = directory
  }

  private var path: String { directory.run + "/" + Self.fileName }

  /// Whether a token is still valid after `delay`.
  func isInFuture(by delay: Duration = .zero) throws -> Bool {
    guard Files.exists(path), let milliseconds = Int64(try Files.read(path).text) else {
      return false
    }
    return Machine.wallTime().milliseconds + delay.milliseconds < milliseconds
  }

  func update(from store: HostStore) async throws {
    let latest = try await store.joinTokenRecords().values.map(\.expiry.milliseconds).max() ?? 0
    try directory.withFilesLocked { try Files.update(path, to: Bytes("\(latest)")) }
  }
}
