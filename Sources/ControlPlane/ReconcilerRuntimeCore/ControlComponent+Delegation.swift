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
    runners[index].inFlight += 1
    runners[index][run: key]?.inFlight += 1
    let ticket = DelegationTicket(
      reconciler: index, term: runners[index].term, key: key, step: step)
    let delegated = DelegatedStep(
      step, of: runners[index].registry, manager: runners[index][run: key]?.context.manager)
    emit(.delegate(ticket, delegated))
  }

  mutating func handleAdmissionResult(_ ticket: DelegationTicket, _ outcome: DelegatedStep.Outcome)
  {
    let (index, key) = (ticket.reconciler, ticket.key)
    guard ticket.term == runners[index].term, var run = runners[index][run: key] else { return }
    runners[index].inFlight -= 1
    run.inFlight -= 1
    switch outcome {
    case .admitted(let transaction):
      var step = ticket.step
      step.admittedTransaction = transaction
      run.steps.insert(step, at: run.steps.startIndex)
    case .outdated:
      runners[index].counters.conflicts += 1
      run.fail()
    case .rejected(let rejection): reject(rejection, in: &run, of: index)
    }
    runners[index][run: key] = run
    // The end of this step of the component sends what is left, or ends the plan.
    if !runners[index].unsent.contains(key) { runners[index].unsent.append(key) }
  }
}
