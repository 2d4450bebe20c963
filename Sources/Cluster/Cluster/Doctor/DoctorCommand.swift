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
    let report = DoctorReport()
    await HostChecks(plan: plan, directory: directory, report: report).run()
    if let plan {
      let checks = ClusterChecks(plan: plan, directory: directory, loop: loop, report: report)
      await checks.run(isForProduction: isForProduction)
      if isForProduction { await checks.runProductionChecks() }
    } else {
      let text = "none in \(directory.path); 'keelson up' creates one"
      await report.run("cluster") { report.pass(text) }
    }
    printOutput("\n" + report.summary)
    return report.failureCount == 0 ? 0 : 1
  }
}
