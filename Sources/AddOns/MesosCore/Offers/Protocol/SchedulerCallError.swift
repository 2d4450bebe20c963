/// The reason why a call, or one of its tasks, is rejected.
struct SchedulerCallError: Error, Equatable {
  let message: String
  /// The HTTP status, if the entire call is rejected.
  let status: UInt16

  init(_ message: String, status: UInt16 = 400) {
    self.message = message
    self.status = status
  }
}
