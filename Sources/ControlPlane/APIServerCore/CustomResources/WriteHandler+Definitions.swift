import Base
import Objects
import ReconcilerKit
import Registry

/// A write of a CustomResourceDefinition is answered once the definition is settled: its names are
/// judged, and one without objects is gone. So its kind is served as soon as its writer asks, also
/// where no controller manager runs.
extension WriteHandler {
  /// Deleting the objects is left to the reconciler, and so is what is contested for longer.
  private static let reconcileStepsMax = 4

  static func definitionVerdict(
    _ exchange: inout Exchange, _ serving: ServerContext, _ context: inout PlanContext
  ) throws(APIStatus) -> HandlerAction {
    if let written = exchange.custom?.definition.take(),
      case .committed(let revision)? = exchange.lastResult
    {
      exchange.custom?.reconciling = (written.name, written.answer(revision))
    }
    if let (name, response) = exchange.custom?.reconciling {
      exchange.warnings = exchange.custom?.warnings ?? []
      exchange.progress += 1
      guard exchange.progress <= reconcileStepsMax,
        let transaction = CRDLifecycle.statusTransaction(
          of: name, in: serving.view, registry(serving.settings), &context)
      else { return .respond(response) }
      return .commit(PendingCommit(transaction, then: .rerunHandler))
    }
    let verdict = try verdict(&exchange, serving, &context)
    guard case .commit(var commit) = verdict, case .respond(let makeResponse) = commit.then,
      let name = commit.transaction.writtenObjects.first?.key.name
    else { return verdict }
    let warnings = exchange.warnings
    exchange.withCustom { ($0.definition, $0.warnings) = ((name, makeResponse), warnings) }
    commit.then = .rerunHandler
    return .commit(commit)
  }
}
