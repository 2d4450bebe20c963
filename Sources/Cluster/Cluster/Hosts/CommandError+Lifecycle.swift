import ClusterCore
import CommandKit

/// Returns the decision of a lifecycle plan, and converts its errors to `CommandError`.
func withCommandErrors<Decision>(_ decide: () throws -> Decision) throws -> Decision {
  do {
    return try decide()
  } catch let error as LifecycleError {
    throw CommandError(error)
  } catch let error as HostChangeError {
    throw CommandError(error)
  }
}

extension CommandError {
  init(_ error: LifecycleError) {
    self.init(error.message, advice: error.advice)
  }
}
