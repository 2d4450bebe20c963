import Objects
public import ReconcilerKit
import Schemas

/// An API server's response to a dry run of one manifest.
public enum DryRunResult: Equatable, Sendable {
  case accepted
  case rejected(WriteRejection)
  /// Applying an earlier manifest may change the response. Nil if there was no request.
  case undecided(WriteRejection?)
}

extension ManifestApplyPlanner {
  /// Returns the problems of applying these manifests to `view`, in order. Nothing is written.
  ///
  /// An API server knows more than `view`, which lacks what the user may not read. A predicted
  /// failure therefore counts only if the prediction for the manifest alone matches its dry run, or
  /// if the dry run decided nothing and the view is complete.
  public func predictProblems(
    of manifests: [Manifest], in view: ClusterView, context: PlanContext,
    dryRuns: [DryRunResult]? = nil, isViewComplete: Bool = true
  ) -> [ManifestProblem] {
    let failures = simulateApply(manifests, in: view, context).failures
    let dryRuns = dryRuns ?? manifests.map { _ in .undecided(nil) }
    return zip(manifests, zip(failures, dryRuns)).flatMap { manifest, results in
      func messageAlone() -> String? {
        simulateApply([manifest], in: view, context).failures.first??.message
      }
      let problems = results.0?.problems(of: manifest) ?? []
      switch results {
      case (let failure, .rejected(let rejection)):
        // The prediction has the position of every error.
        return failure?.message == rejection.message ? problems : rejection.problems(of: manifest)
      case (nil, _), (.rejected(.needsAPIServer), _): return []
      case (_, .accepted): return messageAlone() == nil ? problems : []
      case (_, .undecided(let rejection)):
        let isConfirmed = isViewComplete || rejection != nil && messageAlone() == rejection?.message
        return isConfirmed ? problems : []
      }
    }
  }
}

extension ManifestFailure {
  fileprivate var message: String {
    switch self {
    case .rejected(let rejection): rejection.message
    case .notApplied(let failure): failure.message
    }
  }
}
