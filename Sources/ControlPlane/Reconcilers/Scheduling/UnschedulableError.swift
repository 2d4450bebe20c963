/// A reason why a pod cannot run on any node.
struct UnschedulableError: Error {
  let message: String
}
