/// The changes that have not been written to the kernel yet. Each frontend appears at most once.
struct PendingKernelChanges: Sendable {
  private(set) var changes: [ServiceTableChange] = []
  /// The frontends that may have stale UDP flows.
  private(set) var staleFlowCandidates: Set<Frontend> = []
  var hasNodeChanges = false
  /// Whether the complete table must be written, because the networks have changed.
  var needsRebuild = false
  var revision: Int64?
  var wantsAcknowledgement = false
  private var indices: [Frontend: Int] = [:]

  var isEmpty: Bool { changes.isEmpty && revision == nil }

  mutating func add(_ later: [ServiceTableChange]) {
    for change in later {
      if change.mayLeaveStaleFlows { staleFlowCandidates.insert(change.frontend) }
      if let index = indices[change.frontend] {
        changes[index].new = change.new
      } else {
        indices[change.frontend] = changes.count
        changes.append(change)
      }
    }
  }

  /// Requeues the work of a failed update. The complete table is written next, so individual
  /// changes are dropped.
  mutating func requeue(_ failed: PendingKernelChanges) {
    (changes, indices) = ([], [:])
    staleFlowCandidates.formUnion(failed.staleFlowCandidates)
    revision = revision ?? failed.revision
    wantsAcknowledgement = wantsAcknowledgement || failed.wantsAcknowledgement
  }
}
