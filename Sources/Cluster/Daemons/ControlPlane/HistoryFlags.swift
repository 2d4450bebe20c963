import APIServer
public import Base
public import ClusterCore
public import ClusterHistory
import CommandKit
import Objects

/// The API server's flags for the cluster history.
public struct HistoryFlags {
  private let values: FlagValues

  public init(_ values: FlagValues) { self.values = values }

  static func declare(in flags: inout FlagSet) {
    flags.declare(
      "history-dir", .text,
      help: "directory for this API server's copy of the cluster history (default: no history)")
    flags.declare(
      "history-retention", .text, default: "7d",
      help: "how long the history keeps changes, such as 36h or 30d; 0 disables the history")
    flags.declare(
      "history-max-size", .text, default: "1Gi",
      help: "disk space for the history; above it, the oldest changes are removed early")
    flags.declare(
      "history-peers", .repeated,
      help: "comma-separated HOST:PORT addresses of the other API servers, from which gaps in the "
        + "history are filled")
    flags.declare("api-cacert", .text, help: "PEM CA bundle for verifying the --history-peers")
    flags.declare(
      "api-cert", .text,
      help: "PEM client certificate for the --history-peers, in the group system:masters")
    flags.declare("api-key", .text, help: "PEM private key for --api-cert")
  }

  public func settings() throws(InvalidFlagError) -> HistorySettings {
    guard let retention = Duration(textWithDays: values.text("history-retention")),
      retention >= .zero
    else {
      throw InvalidFlagError("--history-retention: expected a duration such as 36h or 30d, or 0")
    }
    guard let size = Quantity(values.text("history-max-size"))?.value,
      (1 << 20...16 << 30).contains(size)
    else { throw InvalidFlagError("--history-max-size: expected a size between 1Mi and 16Gi") }
    var settings = HistorySettings()
    (settings.retention, settings.bytesMax) = (retention, Int(size))
    return settings
  }

  /// Returns nil if the history is disabled.
  func configuration() throws(InvalidFlagError) -> HistoryConfiguration? {
    let settings = try settings()
    guard let directory = values.nonEmptyText("history-dir"), settings.retention > .zero else {
      return nil
    }
    do {
      let peers = try values.apiAccess(servers: "history-peers")
      return HistoryConfiguration(directory: directory, settings: settings, peers: peers)
    } catch {
      throw error as? InvalidFlagError ?? InvalidFlagError("--api-cert: \(error)")
    }
  }
}
