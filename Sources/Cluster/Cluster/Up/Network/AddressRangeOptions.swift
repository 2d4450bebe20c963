import Base
import CommandKit
import Linux

/// The flags of `up` and `init` that set the address ranges. Nil keeps the current value.
struct AddressRangeOptions {
  let pods: (v4: IPv4Range, v6: IPRange?)?
  let nodes: (v4: IPv4Range, v6: IPRange?)?
  private let isDualStack: Bool?

  init(_ values: FlagValues) throws(InvalidFlagError) {
    func ranges(_ name: String, prefixLengthMax: UInt8) throws(InvalidFlagError) -> (
      v4: IPv4Range, v6: IPRange?
    )? {
      values.isGiven(name)
        ? try values.dualStackRanges(name, freeBitsMin: 32 - prefixLengthMax) : nil
    }
    pods = try ranges("cluster-cidr", prefixLengthMax: NodeSettings.prefixLengthMax)
    nodes = try ranges("node-cidr", prefixLengthMax: NetworkPlan.prefixLengthMax)
    isDualStack = values.isGiven("dual-stack") ? values.boolean("dual-stack") : nil
  }

  var isAnyGiven: Bool { pods != nil || nodes != nil || isDualStack == true }

  func apply(to plan: inout ClusterPlan) throws(InvalidFlagError) {
    if let pods { plan.nodeSettings.clusterRange = pods.v4 }
    if let nodes { plan.network.nodeRange = nodes.v4 }
    guard plan.network.ipv6 != nil || isDualStack == true || pods?.v6 != nil || nodes?.v6 != nil
    else { return }
    guard isDualStack != false else {
      throw InvalidFlagError(
        "--dual-stack=false: IPv6 cannot be disabled once it is enabled, "
          + "because Services may depend on it")
    }
    guard IPSysctls.families.contains(.v6) else {
      throw InvalidFlagError(
        "dual-stack requires IPv6 support in the kernel: boot the host without ipv6.disable=1")
    }
    var ipv6 = plan.network.ipv6 ?? IPv6Plan()
    if let range = pods?.v6 { ipv6.clusterRange = range }
    if let range = nodes?.v6 { ipv6.nodeRange = range }
    let lengthMax = 64 - (24 - plan.nodeSettings.clusterRange.prefixLength)
    guard ipv6.clusterRange.prefixLength <= lengthMax else {
      throw InvalidFlagError(
        "--cluster-cidr: \(ipv6.clusterRange) is too small to give each node a /64; "
          + "use an IPv6 range with a prefix length of at most \(lengthMax)")
    }
    plan.network.ipv6 = ipv6
  }
}
