import ReconcilerKit
import Registry

/// Names a step that an API server has been asked to admit.
public struct DelegationTicket: Hashable, Sendable {
  fileprivate let reconciler: Int
  fileprivate let term: UInt64
  fileprivate let key: WorkKey
  fileprivate let step: Step
}

/// Steps that go by an API server. Each counts as a Txn under way, so a sequential plan waits for
/// it. It comes back as the plan's next step, and is then committed like any other.
extension ControlComponent {
  mutating func delegate(_ step: Step, for key: WorkKey, of index: Int) {
    hosted[index].inFlight += 1
    hosted[index][run: key]?.inFlight += 1
    let ticket = DelegationTicket(reconciler: index, term: hosted[index].term, key: key, step: step)
    let delegated = DelegatedStep(
      step, of: hosted[index].registry, manager: hosted[index][run: key]?.context.manager)
    emit(.delegate(ticket, delegated))
  }

  mutating func answered(_ ticket: DelegationTicket, _ outcome: DelegatedStep.Outcome) {
    let (index, key) = (ticket.reconciler, ticket.key)
    guard ticket.term == hosted[index].term, var run = hosted[index][run: key] else { return }
    hosted[index].inFlight -= 1
    run.inFlight -= 1
    switch outcome {
    case .admitted(let transaction):
      var step = ticket.step
      step.admitted = transaction
      run.steps.insert(step, at: run.steps.startIndex)
    case .outdated:
      hosted[index].tally.conflicts += 1
      run.fail()
    case .rejected(let rejection): reject(rejection, in: &run, of: index)
    }
    hosted[index][run: key] = run
    // The end of this step of the component sends what is left, or ends the plan.
    if !hosted[index].unsent.contains(key) { hosted[index].unsent.append(key) }
  }
}
