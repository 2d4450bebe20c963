import Base
import Objects
import ReconcilerKit
import Registry

/// A write of a CustomResourceDefinition is answered once the definition is settled: its names are
/// judged, and one without objects is gone. So its kind is served as soon as its writer asks, also
/// where no controller manager runs.
extension Writing {
  /// Deleting the objects is left to the reconciler, and so is what is contested for longer.
  private static let settlingStepsMax = 4

  static func definitionVerdict(
    _ exchange: inout Exchange, _ serving: Serving, _ context: inout PlanContext
  ) throws(APIStatus) -> Verdict {
    if let written = exchange.custom?.definition.take(),
      case .committed(let revision)? = exchange.answer
    {
      exchange.custom?.settling = (written.name, written.answer(revision))
    }
    if let (name, response) = exchange.custom?.settling {
      exchange.warnings = exchange.custom?.warnings ?? []
      exchange.progress += 1
      guard exchange.progress <= settlingStepsMax,
        let transaction = DefinitionLife.settlement(
          of: name, in: serving.view, registry(serving.settings), &context)
      else { return .respond(response) }
      return .commit(Commit(transaction, then: .askAgain))
    }
    let verdict = try verdict(&exchange, serving, &context)
    guard case .commit(var commit) = verdict, case .respond(let answer) = commit.then,
      let name = commit.transaction.written.first?.key.name
    else { return verdict }
    let warnings = exchange.warnings
    exchange.withCustom { ($0.definition, $0.warnings) = ((name, answer), warnings) }
    commit.then = .askAgain
    return .commit(commit)
  }
}
