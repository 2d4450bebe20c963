/// The reason for which a call, or one task of it, is refused.
struct CallError: Error, Equatable {
  let message: String
  /// This is the HTTP status, if the whole call is refused.
  let status: UInt16

  init(_ message: String, status: UInt16 = 400) {
    self.message = message
    self.status = status
  }
}
