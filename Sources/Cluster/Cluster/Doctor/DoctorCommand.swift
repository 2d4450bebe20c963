import Base
public import CommandKit
import Linux

extension Command {
  public static let doctor = Command(
    "doctor", summary: "Check this host and the cluster, and show how to fix problems."
  ) {
    .ofCluster("keelson doctor")
  } run: { flags, arguments in
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      onLoop { loop in
        let directory = try ClusterDirectory(clusterPath(values))
        let plan = try ClusterPlan.read(directory)
        var report = DoctorReport()
        await HostChecks(plan: plan, directory: directory).run(into: &report)
        if let plan {
          await ClusterChecks(plan: plan, directory: directory, loop: loop).run(into: &report)
        } else {
          report.add("cluster", [.passed("none in \(directory.path); 'keelson up' creates one")])
        }
        say("\n" + report.summary)
        return report.failureCount == 0 ? 0 : 1
      }
    }
  }
}
