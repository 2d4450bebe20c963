import Base
import CommandKit
import Registry

/// The controller manager's `--service-cidr` flag, which enables dual-stack Services.
enum ServiceRangeFlags {
  static func declare(in flags: inout FlagSet) {
    flags.declare(
      "service-cidr", .text, default: "\(ServiceRanges().ipv4)",
      help: "CIDR range of Service IPs; the IPv4 range cannot be changed; for dual-stack, "
        + "append a comma and an IPv6 range")
  }

  static func ranges(_ values: FlagValues) throws(InvalidFlagError) -> ServiceRanges {
    let flagRanges = try values.ipRanges("service-cidr", freeBitsMin: 4)
    var ranges = ServiceRanges()
    guard flagRanges.first == ranges.ipv4 else {
      throw InvalidFlagError(
        "--service-cidr: the IPv4 Service range cannot be changed; use \(ranges.ipv4) or, for "
          + "dual-stack, a value such as \(ranges.ipv4),fd00:10:96::/112")
    }
    ranges.ipv6 = flagRanges.first(of: .v6)
    return ranges
  }
}
