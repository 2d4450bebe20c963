import Base
import ClusterCore
import CommandKit
import Registry

/// The controller manager's `--service-cidr` flag.
enum ServiceRangeFlags {
  static func declare(in flags: inout FlagSet) {
    flags.declare(
      "service-cidr", .text, default: "\(ServiceRanges().ipv4)",
      help:
        "CIDR range of Service IPs, which cannot be changed after the first start; for dual-stack, "
        + "append a comma and an IPv6 range")
  }

  static func ranges(_ values: FlagValues) throws(InvalidFlagError) -> ServiceRanges {
    let flagRanges = try values.ipRanges("service-cidr", freeBitsMin: 4)
    var ranges = ServiceRanges()
    guard let first = flagRanges.first, first.family == .v4 else {
      throw InvalidFlagError(
        "--service-cidr: the first range must be IPv4, as in \(ranges.ipv4),fd00:10:96::/112")
    }
    ranges.ipv4 = first
    ranges.ipv6 = flagRanges.first(of: .v6)
    return ranges
  }
}
