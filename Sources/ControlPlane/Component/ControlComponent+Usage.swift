import Base
import Planning

/// Names a question for usage that is under way.
public struct UsageTicket: Hashable, Sendable {
  fileprivate let reconciler: Int
  fileprivate let term: UInt64
  fileprivate let key: WorkKey
}

/// Everything that is carried from one plan of a key to the next, outside of the store.
struct Recollection: Sendable {
  var memory: (any Sendable)?
  /// The question that is under way; a key has one at most.
  var question: UsageQuestion?
  var answer: UsageAnswer?

  var isEmpty: Bool { memory == nil && question == nil && answer == nil }
}

/// Questions for usage, and the memory of keys.
extension ControlComponent {
  mutating func ask(_ question: UsageQuestion, for key: WorkKey, of index: Int) {
    guard hosted[index].recollections[key]?.question == nil else { return }
    hosted[index].recollections[key, default: Recollection()].question = question
    emit(.askUsage(UsageTicket(reconciler: index, term: hosted[index].term, key: key), question))
  }

  mutating func answered(_ ticket: UsageTicket, _ outcome: UsageAnswer.Outcome) {
    let (index, key) = (ticket.reconciler, ticket.key)
    guard ticket.term == hosted[index].term,
      let question = hosted[index].recollections[key]?.question.take()
    else { return }
    hosted[index].recollections[key]?.answer = UsageAnswer(
      to: question, outcome, received: now.wall)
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
    recollections[key] = recollection.isEmpty ? nil : recollection
  }
}
