import Netlink

/// The way in which IPVS picks an endpoint for a new connection, under the kernel's name for it.
public enum IPVSScheduler: String, CaseIterable, Sendable {
  case rr, wrr, lc, wlc, sh, mh, sed, nq

  /// Without the fallback, a client whose hash names a draining endpoint would be refused.
  var flags: IPVSService.Flags {
    switch self {
    case .rr, .wrr, .lc, .wlc, .sed, .nq: []
    case .sh: .fallback
    case .mh: [.fallback, .hashesPort]
    }
  }
}
