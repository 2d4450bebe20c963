import Base
import CommandKit
import Daemons
import Linux
import NetworkModel
import Reconcilers

extension BalancerFlags {
  /// Throws if the pool overlaps addresses that the cluster uses for another purpose.
  static func checkPool(of plan: ClusterPlan) throws(InvalidFlagError) {
    let addresses = try Self.parseAddressPool(plan.controllerFlags[pool] ?? "")
    var used = plan.clusterRanges.map { ("the pod range", $0) }
    used += plan.serviceRanges.map { ("the service range", $0) }
    if let address = plan.membership?.apiAddress {
      used.append(("the API virtual IP", IPRange(only: .v4(address))))
    }
    for (use, range) in used where addresses.overlaps(range) {
      throw InvalidFlagError(
        "--\(pool) overlaps \(use) \(range); choose unused addresses in the nodes' network")
    }
  }
}
