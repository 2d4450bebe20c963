import Linux
import NodeAgentCore

/// A pod's allocation of 65,536 host user and group IDs for its user namespace.
///
/// A pod claims a range with a link in /run that is named after the range and points to
/// `recordPath`. Only one pod, of any node or cluster, can create that link. `recordPath` stores
/// the range and survives a reboot, so that the pod gets the IDs that own its files again.
struct HostIDRangeAllocation {
  let recordPath: String
  var claimsDirectory = "/run"
  /// Range `n` starts at ID `n` × 65,536. Neither useradd nor systemd allocates these ranges, and
  /// they end below 2³¹, above which many programs fail.
  var ranges: Range<UInt16> = 0x7000..<0x7FFE

  /// Claims a free range, or returns the one that the pod already has.
  func ensureRange() throws(HostOperationError) -> Range<UInt32> {
    let range = try mapErrnoToHostFailure(
      to: "allocate user IDs in \(claimsDirectory)", claimAnyRange)
    guard let range else {
      throw HostOperationError(
        "cannot create a user namespace for the pod (hostUsers: false): all \(ranges.count) "
          + "user ID ranges are in use on this node; delete another pod that sets hostUsers: false")
    }
    return UInt32(range) << 16..<UInt32(range + 1) << 16
  }

  func release() throws(Errno) {
    guard let range = try recordedRange(), try isOwned(range) else { return }
    try Files.remove(claimPath(range))
  }

  private func claimAnyRange() throws(Errno) -> UInt16? {
    if let range = try recordedRange() {
      if try isOwned(range) { return range }
      if try tryClaimRange(range) { return range }
    }
    // Start at random, to rarely pick the range of a just deleted or not yet restarted pod.
    let start = Int(Machine.randomUInt64() % UInt64(ranges.count))
    for range in [ranges.dropFirst(start), ranges.prefix(start)].joined() {
      // Write `recordPath` first, so that a crash never leaks a range.
      try Files.removeTree(recordPath)
      try Files.makeSymbolicLink(recordPath, to: String(range))
      if try tryClaimRange(range) { return range }
    }
    return nil
  }

  private func tryClaimRange(_ range: UInt16) throws(Errno) -> Bool {
    try ignoringErrno(.exists) { () throws(Errno) in
      try Files.makeSymbolicLink(claimPath(range), to: recordPath)
    } != nil
  }

  /// Compares files, not paths, as another command may use a different path to the pod's directory.
  private func isOwned(_ range: UInt16) throws(Errno) -> Bool {
    try ignoringErrno(.notFound) { () throws(Errno) in
      try Files.status(Files.linkTarget(claimPath(range)), followLinks: false)
        == Files.status(recordPath, followLinks: false)
    } ?? false
  }

  private func recordedRange() throws(Errno) -> UInt16? {
    let text = try ignoringErrno(.notFound) { () throws(Errno) in try Files.linkTarget(recordPath) }
    guard let text, let range = UInt16(text), ranges.contains(range) else { return nil }
    return range
  }

  private func claimPath(_ range: UInt16) -> String {
    "\(claimsDirectory)/keelson-ids-\(UInt32(range) << 16)"
  }
}
