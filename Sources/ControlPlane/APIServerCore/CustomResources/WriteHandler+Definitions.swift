import Base
import Objects
import ReconcilerKit
import Registry

/// A write of a CustomResourceDefinition gets its response only after the CRD is reconciled: its
/// names are checked, and a deleted CRD without objects is removed. So its kind is served
/// immediately, even without a controller manager.
extension WriteHandler {
  /// The maximum number of CRD reconciler writes that run within a request. Deleting the custom
  /// objects, and anything that needs more writes, is left to the reconciler.
  private static let reconcileStepsMax = 4

  static func handleCRDWrite(
    _ exchange: inout RequestState, _ serving: ServerContext, _ context: inout PlanContext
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
          of: name, in: serving.view, makeRegistry(serving.settings), &context)
      else { return .respond(response) }
      return .commit(PendingCommit(transaction, then: .rerunHandler))
    }
    let verdict = try handleRequest(&exchange, serving, &context)
    guard case .commit(var commit) = verdict, case .respond(let makeResponse) = commit.then,
      let name = commit.transaction.writtenObjects.first?.key.name
    else { return verdict }
    let warnings = exchange.warnings
    exchange.updateCustomResourceState {
      ($0.definition, $0.warnings) = ((name, makeResponse), warnings)
    }
    commit.then = .rerunHandler
    return .commit(commit)
  }
}
