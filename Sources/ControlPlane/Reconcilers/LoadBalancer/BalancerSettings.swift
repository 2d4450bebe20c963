public import NetworkModel

/// Says where Services of type LoadBalancer get their addresses. By default they get none.
public struct BalancerSettings: Equatable, Sendable {
  public var pool = AddressPool()
  /// Whether Services get the addresses of the nodes instead of one from the pool.
  public var usesNodes = false
  /// The path of the program that makes, changes and removes a cloud's balancers.
  public var provider: String?
  /// The time that one run of that program may take.
  public var providerTimeout = Duration.seconds(60)

  public init() {}
}
