import ReconcilerKit
import Registry

/// Identifies a planned write that was sent to an API server for admission.
public struct RemoteAdmissionRequestID: Hashable, Sendable {
  fileprivate let reconciler: Int
  fileprivate let term: UInt64
  fileprivate let key: WorkKey
  fileprivate let step: WriteStep
}

/// Sends a plan's `WriteStep`s to an API server for admission. Each counts as a Txn in flight, so a
/// sequential plan waits for it. Once admitted, it is committed next, like any other.
extension ControlComponent {
  mutating func delegateAdmission(
    _ step: WriteStep, in run: inout PlanExecution, for key: WorkKey, of index: Int
  ) {
    runners[index].inFlight += 1
    run.inFlight += 1
    let ticket = RemoteAdmissionRequestID(
      reconciler: index, term: runners[index].term, key: key, step: step)
    let delegated = DelegatedAdmissionRequest(
      step, of: runners[index].registry, manager: run.context.manager)
    emit(.delegate(ticket, delegated))
  }

  mutating func handleAdmissionResult(
    _ ticket: RemoteAdmissionRequestID, _ outcome: DelegatedAdmissionRequest.AdmissionOutcome
  ) {
    let (index, key) = (ticket.reconciler, ticket.key)
    guard ticket.term == runners[index].term, var run = runners[index].runs[key] else { return }
    runners[index].inFlight -= 1
    run.inFlight -= 1
    switch outcome {
    case .admitted(let transaction):
      var step = ticket.step
      step.admittedTransaction = transaction
      run.steps.insert(step, at: run.steps.startIndex)
    case .outdated:
      runners[index].counters.conflicts += 1
      run.recordStepFailure()
    case .rejected(let rejection): recordRejection(rejection, in: &run, of: index)
    }
    runners[index].runs[key] = run
    // `reconcileQueuedKeys` sends the plan's remaining writes or finishes it in this iteration.
    if !runners[index].unsent.contains(key) { runners[index].unsent.append(key) }
  }
}
