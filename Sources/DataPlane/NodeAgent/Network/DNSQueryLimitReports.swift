public import Base
public import Linux
import NodeAgentCore

/// The files in which a node's DNS server reports the pods whose queries exceeded their namespace's
/// budget. The agent converts each to an Event, because the DNS server has no API client.
public struct DNSQueryLimitReports: Sendable {
  private let directory: String

  private static let prefix = "over-budget-"

  /// `directory` is the data directory of the DNS server.
  public init(in directory: String) {
    self.directory = directory
  }

  public func addReport(_ address: IPAddress) throws(Errno) {
    try Files.open("\(directory)/\(Self.prefix)\(address)", [.write, .create]).close()
  }

  /// Removes the reports, and returns their warnings. It reads only the names of the files.
  func drainWarnings(resolvers: PodResolvConfLinks) -> [PodEventRecord] {
    ((try? Files.list(directory)) ?? []).compactMap { name in
      guard let address = name.removingPrefix(Self.prefix).flatMap({ IPAddress(String($0)) }),
        (try? Files.remove("\(directory)/\(name)")) != nil, let pod = resolvers.pod(at: address)
      else { return nil }
      return PodEventRecord(
        pod: pod, fieldPath: "", isWarning: true, reason: "DNSBudgetExceeded",
        message: "DNS queries were dropped or failed, because the pods of this namespace on this "
          + "node sent too many; see 'keelson help shared-services'")
    }
  }
}
