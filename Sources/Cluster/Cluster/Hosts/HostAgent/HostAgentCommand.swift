import Base
import ClusterCore
public import CommandKit
import Daemons
import EventLoop
import Linux

extension Command {
  public static let hostAgent = Command(
    "keeper", summary: "Run the host agent (started by init and join)."
  ) {
    .forClusterCommand("keelson keeper")
  } runWithValues: { values in
    do {
      try runHostAgent(try ClusterDirectory(clusterPath(values)))
      return 0
    } catch {
      printError("keeper: \(error.messageWithoutAdvice)")
      return 1
    }
  }

  private static func runHostAgent(_ directory: ClusterDirectory) throws {
    let (loop, logger) = (try EventLoop(), Logger("keeper"))
    let signals = try loop.handleTermination { loop.stop() }
    try loop.respondToLivenessProbes()
    let plan = try ClusterPlan.readExisting(in: directory)
    var port: BootstrapListener?
    if try plan.requireMembership().host.roles.contains(.controlPlane) {
      port = try BootstrapListener(plan, directory: directory, loop: loop, logger: logger)
    } else {
      port = HealthEndpoint(directory: directory, loop: loop).listen(plan, logger: logger)
    }
    let updatePeers = try VirtualIPElector.start(plan, directory: directory, logger: logger)
    let jobs = try HostJobRunner(HostAgentJobs.all, in: directory, loop: loop) {
      let shell = HostShell(directory, loop: loop)
      (shell.logger, shell.updateElectionPeers) = (logger, updatePeers)
      return shell
    }
    logger.info("host agent started", ["roles": plan.roles])
    loop.run()
    signals.close()
    extendLifetime((port, jobs))
  }
}
