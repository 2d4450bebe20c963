import Base
import CommandKit
import Registry

/// The controller-manager's flag that gives Services a second family.
enum ServiceRangeFlags {
  static func declare(in flags: inout FlagSet) {
    flags.declare(
      "service-cidr", .text, default: "\(ServiceRanges().ipv4)",
      help: "the addresses of Services; for dual stack, add an IPv6 range after a comma")
  }

  static func ranges(_ values: FlagValues) throws(BadFlag) -> ServiceRanges {
    let given = try values.ranges("service-cidr", freeBitsMin: 4)
    var ranges = ServiceRanges()
    guard given.first == ranges.ipv4 else {
      throw BadFlag(
        "--service-cidr: the IPv4 range of Services is fixed; "
          + "write \(ranges.ipv4) or, for example, \(ranges.ipv4),fd00:10:96::/112")
    }
    ranges.ipv6 = given.first(of: .v6)
    return ranges
  }
}
