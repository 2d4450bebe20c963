public import Base
public import NodeAgentCore
public import NodeNetworkCore

/// The changes that a command makes to a host's plan. Nil keeps the current or default value.
public struct ClusterOptions: Sendable {
  public typealias Ranges = (v4: IPv4Range, v6: IPRange?)

  public var isStoreOnly = false
  public var members: Int?
  public var nodes: Int?
  public var apiServers: Int?
  public var runtime: RuntimeClass?
  public var lists = ListOptions()
  public var controllerFlags: [String: String] = [:]
  public var storeQuotaBytes: Int64?
  public var ingress: IngressOption?
  public var leafValidity: Duration?
  public var caValidity: Duration?
  public var hasSingleCA: Bool?
  public var hasStaticPods: Bool?
  /// The public address behind NAT. The inner nil removes it.
  public var externalAddress: IPv4Address??

  public var podRanges: Ranges?
  public var nodeRanges: Ranges?
  public var serviceRanges: Ranges?
  public var isDualStack: Bool?
  public var hasIPv6Support = true
  public var overlay: OverlayMode?
  public var asNumber: UInt32?
  /// The inner nil stands for `auto`.
  public var proxyMode: ProxyMode??
  public var scheduler: IPVSScheduler?
  public var enforcesPolicies: Bool?
  public var addsFirewallRules: Bool?

  /// The first of the given flags that applies to the whole cluster, and so cannot be changed on
  /// only one host of a multi-host cluster.
  public var clusterWideFlag: String?
  /// The flags on the command line that affect only some hosts, each with the roles of which a host
  /// needs one.
  public var flagsForRoles: [String: HostRoles] = [:]
  /// The numbers of nodes and API servers on the command line. The environment does not count,
  /// because an outdated variable must not prevent a start at boot.
  public var requestedCounts: (nodes: Int?, apiServers: Int?) = (nil, nil)

  public init() {}

  /// Applies all options except the process counts.
  public func apply(to plan: inout ClusterPlan) throws {
    if let runtime { plan.nodeSettings.runtime = runtime }
    try applyRanges(to: &plan)
    try lists.apply(to: &plan)
    if let storeQuotaBytes { plan.storeQuotaBytes = storeQuotaBytes }
    if let hasSingleCA { plan.hasSingleCA = hasSingleCA }
    if let hasStaticPods { plan.hasStaticPods = hasStaticPods }
    if let externalAddress { plan.membership?.externalAddress = .some(externalAddress) }
    plan.controllerFlags.merge(controllerFlags) { _, requested in requested }
    try applyValidity(to: &plan.certificateValidity)
    if let overlay { plan.network.overlay = overlay }
    if let asNumber { plan.network.bgp.asNumber = asNumber }
    if let proxyMode { plan.network.proxyMode = proxyMode }
    if let scheduler { plan.network.scheduler = scheduler }
    if let enforcesPolicies { plan.network.enforcesPolicies = enforcesPolicies }
    if let addsFirewallRules { plan.network.addsFirewallRules = addsFirewallRules }
  }

  private func applyRanges(to plan: inout ClusterPlan) throws(InvalidFlagError) {
    if let podRanges { plan.nodeSettings.clusterRange = podRanges.v4 }
    if let nodeRanges { plan.network.nodeRange = nodeRanges.v4 }
    if let serviceRanges { plan.network.serviceRange = serviceRanges.v4 }
    let hasIPv6Range = [podRanges, nodeRanges, serviceRanges].contains { $0?.v6 != nil }
    guard plan.network.ipv6 != nil || isDualStack == true || hasIPv6Range else { return }
    guard isDualStack != false else {
      throw InvalidFlagError(
        "--dual-stack=false: IPv6 cannot be disabled once it is enabled, "
          + "because Services may depend on it")
    }
    guard hasIPv6Support else {
      throw InvalidFlagError(
        "dual-stack requires IPv6 support in the kernel: boot the host without ipv6.disable=1")
    }
    var ipv6 = plan.network.ipv6 ?? IPv6Plan()
    if let range = podRanges?.v6 { ipv6.clusterRange = range }
    if let range = nodeRanges?.v6 { ipv6.nodeRange = range }
    if let range = serviceRanges?.v6 { ipv6.serviceRange = range }
    let lengthMax = 64 - (24 - plan.nodeSettings.clusterRange.prefixLength)
    guard ipv6.clusterRange.prefixLength <= lengthMax else {
      throw InvalidFlagError(
        "--cluster-cidr: \(ipv6.clusterRange) is too small to give each node a /64; "
          + "use an IPv6 range with a prefix length of at most \(lengthMax)")
    }
    plan.network.ipv6 = ipv6
  }

  private func applyValidity(to validity: inout CertificateValidity) throws(InvalidFlagError) {
    if let leafValidity { validity.leafValidity = leafValidity }
    if let caValidity { validity.caValidity = caValidity }
    guard let validationError = validity.validationError else { return }
    func text(_ time: Duration) -> String {
      let seconds = time.components.seconds
      return seconds % 3600 == 0 ? "\(seconds / 3600)h" : "\(seconds)s"
    }
    throw InvalidFlagError(
      "cannot use --certificate-validity \(text(validity.leafValidity)) and --ca-validity "
        + "\(text(validity.caValidity)): \(validationError)")
  }
}
