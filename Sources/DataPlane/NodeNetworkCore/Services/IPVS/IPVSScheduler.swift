import Netlink

/// The algorithm that IPVS uses to select an endpoint for a new connection, by its kernel name.
public enum IPVSScheduler: String, CaseIterable, Sendable {
  case rr, wrr, lc, wlc, sh, mh, sed, nq

  /// The service flags for this scheduler. Hashing schedulers need the fallback flag, or a client
  /// that hashes to a draining endpoint would be rejected.
  var flags: IPVSService.Flags {
    switch self {
    case .rr, .wrr, .lc, .wlc, .sed, .nq: []
    case .sh: .fallback
    case .mh: [.fallback, .hashesPort]
    }
  }
}
