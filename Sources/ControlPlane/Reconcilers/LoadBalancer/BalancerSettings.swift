public import NetworkModel

/// The sources of addresses for Services of type LoadBalancer. By default there are none.
public struct BalancerSettings: Equatable, Sendable {
  public var pool = AddressPool()
  /// Whether Services get the addresses of the nodes instead of one from the pool.
  public var usesNodes = false
  /// The path of the program that creates, updates and deletes cloud load balancers.
  public var provider: String?
  /// The timeout for one run of that program.
  public var providerTimeout = Duration.seconds(60)

  public init() {}
}
