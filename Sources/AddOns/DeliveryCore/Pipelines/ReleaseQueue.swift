/// Decides how the releases of one pipeline give way to each other.
///
/// One builds and tests at a time, the oldest first. One that waits for approval or for its rollout
/// holds up nobody, so that a mended version can overtake it.
struct ReleaseQueue {
  private let releases: [Release]
  private let historyLimit: Int

  enum Decision: Equatable {
    case proceed
    case waiting(String)
    case superseded(by: String)
    /// The release is too old to be kept.
    case expired
  }

  /// The releases come oldest first.
  init(_ releases: [Release], keeping historyLimit: Int) {
    self.releases = releases
    self.historyLimit = historyLimit
  }

  func decision(at index: Int) -> Decision {
    let (status, newer) = (releases[index].status, releases[(index + 1)...])
    if status.isIdle, newer.count(where: \.status.isIdle) >= historyLimit {
      // The last success is the record of what runs.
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
