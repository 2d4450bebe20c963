import Base
import Informers
import ReconcilerKit

/// Names the key whose plan waits for usage or for an errand.
public struct PlanTicket: Hashable, Sendable {
  fileprivate let reconciler: Int
  fileprivate let term: UInt64
  fileprivate let key: WorkKey
}

/// Everything that is carried from one plan of a key to the next, outside of the store.
struct Recollection: Sendable {
  var memory: (any Sendable)?
  /// The question that is under way; a key has one at most.
  var question: UsageRequest?
  var answer: UsageResponse?
  var isOnErrand = false
  var errandOutcome: ExternalCall.Outcome?

  var isEmpty: Bool {
    memory == nil && question == nil && answer == nil && !isOnErrand && errandOutcome == nil
  }
}

/// Questions for usage, errands, and the memory of keys.
extension ControlComponent {
  mutating func ask(_ question: UsageRequest, for key: WorkKey, of index: Int) {
    guard hosted[index].recollections[key]?.question == nil else { return }
    hosted[index].recollections[key, default: Recollection()].question = question
    emit(.askUsage(PlanTicket(reconciler: index, term: hosted[index].term, key: key), question))
  }

  mutating func answered(_ ticket: PlanTicket, _ outcome: UsageResponse.Outcome) {
    let (index, key) = (ticket.reconciler, ticket.key)
    guard ticket.term == hosted[index].term,
      let question = hosted[index].recollections[key]?.question.take()
    else { return }
    hosted[index].recollections[key]?.answer = UsageResponse(
      to: question, outcome, received: now.wall)
    hosted[index].queue.add(key)
  }

  mutating func begin(_ errand: ExternalCall, for key: WorkKey, of index: Int) {
    guard hosted[index].recollections[key]?.isOnErrand != true else { return }
    hosted[index].recollections[key, default: Recollection()].isOnErrand = true
    emit(.runErrand(PlanTicket(reconciler: index, term: hosted[index].term, key: key), errand))
  }

  mutating func errandEnded(_ ticket: PlanTicket, _ outcome: ExternalCall.Outcome) {
    let (index, key) = (ticket.reconciler, ticket.key)
    guard ticket.term == hosted[index].term else { return }
    hosted[index].recollections[key]?.isOnErrand = false
    hosted[index].recollections[key]?.errandOutcome = outcome
    hosted[index].queue.add(key)
  }
}

extension Hosted {
  /// Keeps the memory of a plan that was carried out, and drops the answer that it was given.
  mutating func remember(_ context: PlanContext, for key: WorkKey) {
    guard context.memory != nil || !recollections.isEmpty else { return }
    var recollection = recollections[key] ?? Recollection()
    recollection.memory = context.memory
    if recollection.answer == context.usage { recollection.answer = nil }
    if context.errandOutcome != nil { recollection.errandOutcome = nil }
    recollections[key] = recollection.isEmpty ? nil : recollection
  }
}
