import Base
import ClusterCore
public import CommandKit
import Linux

extension Command {
  public static let doctor = Command(
    "doctor", summary: "Check this host and the cluster, and show how to fix problems."
  ) {
    var flags = FlagSet.forClusterCommand("keelson doctor")
    flags.declare(
      "production", .boolean,
      help: "also check the items of 'keelson help production'; run on a control plane host")
    return flags
  } runAsync: { values, loop in
    let directory = try ClusterDirectory(clusterPath(values))
    let plan = try ClusterPlan.read(directory)
    let isForProduction = values.boolean("production")
    if isForProduction { try ClusterPlan.readExisting(in: directory).requireControlPlane() }
    var report = DoctorReport()
    await HostChecks(plan: plan, directory: directory).run(into: &report)
    if let plan {
      await ClusterChecks(
        plan: plan, directory: directory, loop: loop, isForProduction: isForProduction
      )
      .run(into: &report)
      if isForProduction {
        let store = StoreClientFactory(plan: plan, directory: directory, loop: loop)
        await ProductionChecks(store: store).run(into: &report)
      }
    } else {
      report.addResults("cluster", [.passed("none in \(directory.path); 'keelson up' creates one")])
    }
    printOutput("\n" + report.summary)
    return report.failureCount == 0 ? 0 : 1
  }
}
