public import Base
public import ClusterCore
import CommandKit
import Linux
public import NetworkModel
import Reconcilers

/// The `--load-balancer-*` flags of the controller manager. `keelson up` and `keelson init` also
/// accept them and pass them on.
public enum BalancerFlags {
  public static let pool = ClusterPlan.addressPoolFlag
  private static let provider = "load-balancer-provider"
  private static let timeout = "load-balancer-timeout"

  public static func declare(in flags: inout FlagSet) {
    flags.declare(
      pool, .text,
      help: "comma-separated unused addresses on the node network to assign to LoadBalancer "
        + "Services, such as 192.0.2.16/28 or 192.0.2.40-192.0.2.49; "
        + "or \"nodes\" to use the addresses of the nodes")
    flags.declare(
      provider, .text,
      help: "absolute path of a program that the controller manager runs to create, update "
        + "or delete the cloud load balancer of each LoadBalancer Service")
    flags.declare(
      timeout, .duration, default: "\(BalancerSettings().providerTimeout.milliseconds / 1000)s",
      help: "timeout for each run of the load balancer provider program")
  }

  static func settings(_ values: FlagValues) throws(InvalidFlagError) -> BalancerSettings {
    var settings = BalancerSettings()
    settings.pool = try parseAddressPool(values.text(pool))
    settings.usesNodes = values.text(pool) == "nodes"
    settings.provider = values.nonEmptyText(provider)
    guard settings.provider?.hasPrefix(bytes: "/") != false else {
      throw InvalidFlagError("--\(provider): expected the absolute path of a program")
    }
    settings.providerTimeout = values.duration(timeout)
    guard (.seconds(1) ... .seconds(3600)).contains(settings.providerTimeout) else {
      throw InvalidFlagError("--\(timeout): must be between 1s and 1h")
    }
    return settings
  }

  /// Validates the flags, and returns the values of those that are set, by name.
  public static func explicitValues(_ values: FlagValues) throws(InvalidFlagError) -> [String:
    String]
  {
    let settings = try settings(values)
    // The program's existence is checked only here. The controller manager must start even if the
    // program is missing, because the rest of the cluster depends on the controller manager.
    if let path = settings.provider, !Files.exists(path) {
      throw InvalidFlagError("--\(provider): \(path) does not exist")
    }
    let texts = [
      pool: values.text(pool), provider: values.text(provider),
      timeout: "\(settings.providerTimeout.milliseconds)ms",
    ]
    return texts.filter { values.isGiven($0.key) }
  }

  public static func parseAddressPool(_ text: String) throws(InvalidFlagError) -> AddressPool {
    do { return try AddressPool(parsing: text == "nodes" ? "" : text) } catch {
      throw InvalidFlagError("--\(pool): \(error)")
    }
  }
}
