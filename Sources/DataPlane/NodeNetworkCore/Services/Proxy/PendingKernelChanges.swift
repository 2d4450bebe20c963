/// The news that the kernel has not been told yet. It holds each frontend at most once.
struct PendingKernelChanges: Sendable {
  private(set) var changes: [TableChange] = []
  /// The frontends to which `StaleFlows` may lead.
  private(set) var staleFlowCandidates: Set<Frontend> = []
  var hasNodeChanges = false
  /// Whether the whole table has to be written, because the networks have changed.
  var needsRebuild = false
  /// The revision of the newest batch.
  var revision: Int64?
  var wantsAcknowledgement = false
  /// The indices of `changes`.
  private var indices: [Frontend: Int] = [:]

  var isEmpty: Bool { changes.isEmpty && revision == nil }

  mutating func add(_ later: [TableChange]) {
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

  /// Takes back the duties of an order that has failed. The whole table is written next, so single
  /// changes are dropped.
  mutating func requeue(_ failed: PendingKernelChanges) {
    (changes, indices) = ([], [:])
    staleFlowCandidates.formUnion(failed.staleFlowCandidates)
    revision = revision ?? failed.revision
    wantsAcknowledgement = wantsAcknowledgement || failed.wantsAcknowledgement
  }
}
