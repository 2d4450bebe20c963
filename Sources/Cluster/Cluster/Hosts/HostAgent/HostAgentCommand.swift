import Base
import ClusterCore
public import CommandKit
import Daemons
import EventLoop
import Linux

extension Command {
  public static let keeper = Command(
    "keeper", summary: "Run the host agent (started by init and join)."
  ) {
    .ofCluster("keelson keeper")
  } run: { flags, arguments in
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      do {
        try serve(try ClusterDirectory(clusterPath(values)))
        return 0
      } catch {
        complain("keeper: \((error as? CommandError)?.message ?? "\(error)")")
        return 1
      }
    }
  }

  private static func serve(_ folder: ClusterDirectory) throws {
    let (loop, logger) = (try EventLoop(), Logger("keeper"))
    // Before any other thread runs: it must not take the signals.
    let signals = try SignalSource([.terminate, .interrupt], loop: loop) { _ in loop.stop() }
    try loop.respondToLivenessProbes()
    Signal.pipe.ignore()
    let plan = try ClusterPlan.existing(in: folder)
    var port: BootstrapPort?
    if try plan.requireMembership().host.roles.contains(.controlPlane) {
      port = try BootstrapPort(
        BootstrapServer(folder: folder, loop: loop, logger: logger), plan: plan, loop: loop)
    } else {
      port = HealthEndpoint(directory: folder, loop: loop).listen(plan, logger: logger)
    }
    let keeper = HostAgent(
      folder: folder, loop: loop, logger: logger,
      updatePeers: try MovingAddress.start(plan, folder: folder, logger: logger))
    Task(executorPreference: loop) { await keeper.run() }
    logger.info("host agent started", ["roles": plan.roles])
    loop.run()
    signals.close()
    extendLifetime(port)
  }
}
