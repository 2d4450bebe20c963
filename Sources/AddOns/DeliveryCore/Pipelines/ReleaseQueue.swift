/// Decides which releases of one pipeline run, wait, are superseded or expire.
///
/// Only one release builds and tests at a time, oldest first. A release that waits for approval or
/// for its rollout blocks no other, so that a fixed version can supersede it.
struct ReleaseQueue {
  private let releases: [Release]
  private let historyLimit: Int

  enum ReleaseDecision: Equatable {
    case proceed
    case waiting(String)
    case superseded(by: String)
    /// The release is beyond the history limit.
    case expired
  }

  /// `releases` must be sorted oldest first.
  init(_ releases: [Release], keeping historyLimit: Int) {
    self.releases = releases
    self.historyLimit = historyLimit
  }

  func decision(at index: Int) -> ReleaseDecision {
    let (status, newer) = (releases[index].status, releases[(index + 1)...])
    if status.isIdle, newer.count(where: \.status.isIdle) >= historyLimit {
      // The last successful release is retained, because it records what is running.
      let isLive = status.phase == .succeeded && !newer.contains { $0.status.phase == .succeeded }
      if !isLive { return .expired }
    }
    guard !status.phase.isFinal else { return .proceed }
    if let successor = newer.first(where: { $0.status[.deploy].phase != .pending }) {
      return .superseded(by: successor.name)
    }
    guard status.phase == .pending else { return .proceed }
    return releases[..<index].last(where: \.status.needsJobs).map { .waiting($0.name) } ?? .proceed
  }
}

extension ReleaseStatus {
  fileprivate var needsJobs: Bool { !phase.isFinal && self[.deliver].phase != .succeeded }

  fileprivate var isIdle: Bool {
    (phase.isFinal || phase == .awaitingApproval) && notification != .running
  }
}
