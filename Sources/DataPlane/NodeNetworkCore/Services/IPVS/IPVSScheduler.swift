import Netlink

/// The algorithm that IPVS uses to select an endpoint for a new connection, by its kernel name.
public enum IPVSScheduler: String, CaseIterable, Sendable {
  case rr, wrr, lc, wlc, sh, mh, sed, nq

  /// Without the fallback flag, a client that hashes to a draining endpoint would be rejected.
  var flags: IPVSService.Flags {
    switch self {
    case .rr, .wrr, .lc, .wlc, .sed, .nq: []
    case .sh: .fallback
    case .mh: [.fallback, .hashesPort]
    }
  }
}
