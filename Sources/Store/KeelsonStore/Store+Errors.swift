import EtcdAPI
import StoreClientCore

extension Store.Failure {
  init(converting error: any Error) {
    self = (error as? StoreError).map(Self.init) ?? Self(.rejected, "\(error)")
  }

  init(_ error: StoreError) {
    let unauthenticatedCode: UInt32 = 16
    let kind: Kind =
      switch error {
      case .compacted, .status(.compacted): .compacted
      case .leaseExpired, .status(.leaseNotFound): .leaseExpired
      case .status(.permissionDenied), .status(.authenticationFailed), .status(.userNameEmpty):
        .permissionDenied
      case .status(let status) where status.code == unauthenticatedCode: .permissionDenied
      case .status(let status): status.isDefinite ? .rejected : .unavailable
      case .watchCanceled: .rejected
      case .timedOut, .outcomeUnknown, .malformedResponse: .unavailable
      case .endpoint, .credentials: .invalidOptions
      case .cancelled: .cancelled
      }
    if case .timedOut(let cause?) = error {
      self.init(kind, "no store member responded: \(cause)")
    } else {
      self.init(kind, error.description)
    }
  }
}
