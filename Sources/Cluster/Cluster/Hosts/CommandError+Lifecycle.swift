import ClusterCore
import CommandKit

/// Runs `decide`, and converts the errors of lifecycle plans to `CommandError`.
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
