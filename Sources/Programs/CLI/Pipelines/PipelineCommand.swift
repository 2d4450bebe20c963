import AddOnBundles
import Base
import ClusterCore
import CommandKit
import ControllerRuntime
import Daemons
import Delivery
import DeliveryCore
import EventLoop
import ImageStoreCore
import KubeClient
import Linux
import NodeAgentCore

extension Command {
  static let pipeline = Command(
    CommandTable(
      program: "keelson pipeline",
      summary: "Run CI/CD pipelines, show their logs and approve releases.",
      rows: [pipelineRun, pipelineLogs, pipelineApprove, pipelineServe]),
    name: "pipeline")

  private static let pipelineRun = Command("run", summary: "Run a pipeline and stream its logs.") {
    var flags = releaseFlags("run", operand: "PIPELINE")
    flags.declare(
      "revision", .text, help: "Git commit, tag or branch to build (default: the pipeline's branch)"
    )
    flags.declare(
      "no-wait", .boolean, help: "print the name of the new release and exit without waiting")
    return flags
  } run: { flags, arguments in
    runWithReleaseClient(flags, arguments) { releases, name, values in
      let release = try await releases.startRelease(name, revision: values.nonEmptyText("revision"))
      printOutput(release.name)
      return values.boolean("no-wait") ? 0 : try await releases.followProgress(release)
    }
  }

  private static let pipelineLogs = Command(
    "logs", summary: "Show the logs of the latest or a specified release (pipeline run)."
  ) {
    releaseFlags("logs")
  } run: { flags, arguments in
    runWithReleaseClient(flags, arguments) { releases, name, _ in
      try await releases.followProgress(releases.newestRelease(name))
    }
  }

  private static let pipelineApprove = Command(
    "approve", summary: "Approve a release (pipeline run) that is waiting to be deployed."
  ) {
    var flags = releaseFlags("approve")
    flags.declare("no-wait", .boolean, help: "exit without waiting for the release to be deployed")
    return flags
  } run: { flags, arguments in
    runWithReleaseClient(flags, arguments) { releases, name, values in
      let release = try await releases.approveRelease(name)
      printOutput("\(release.name) is approved")
      return values.boolean("no-wait")
        ? 0 : try await releases.followProgress(release, withLogs: false)
    }
  }

  private static let pipelineServe = Command(
    "serve", summary: "Run the pipeline controller (started by the pipelines add-on)."
  ) {
    var flags = FlagSet(command: "keelson pipeline serve")
    flags.declareAddOnProcessFlags()
    flags.declare(
      "listen", .text,
      help: "listen address (IP:PORT) of the proxy that builds use to access the image registry")
    flags.declare(
      "registry", .text,
      default: ClusterRegistry.address(in: NetworkSettings().serviceRange) + ":443",
      help: "address (IP:PORT) of the image registry's Service")
    flags.declare(
      "cert-dir", .text, help: "directory that contains ca.crt, serving.crt and serving.key")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      runAddOnProcess("pipelines", values) { client, loop, logger in
        try Machine.raiseOpenFilesLimit()
        guard let address = SocketAddress(flag: values.text("listen")),
          let registry = SocketAddress(flag: values.text("registry"))
        else {
          throw InvalidFlagError(
            "--listen, --registry: expected an IP address and a port, such as 192.0.2.10:5443")
        }
        let gateway = try RegistryGateway(
          to: registry, certificates: values.text("cert-dir"), secret: AddOn.registrySecret,
          client: client,
          loop: loop, logger: logger)
        try gateway.listen(on: address)
        APIController(PipelineController(), client: client, logger: logger).start()
        return gateway
      }
    }
  }

  private static func releaseFlags(_ verb: String, operand: String = "PIPELINE|RELEASE") -> FlagSet
  {
    var flags = FlagSet(command: "keelson pipeline \(verb)", operands: operand)
    flags.declare(
      "namespace", letter: "n", .text,
      help: "namespace of the pipeline (default: from the kubeconfig context)")
    flags.declareAPIAccessFlags()
    return flags
  }

  private static func runWithReleaseClient(
    _ flags: FlagSet, _ arguments: [String],
    _ body: @escaping @Sendable (ReleaseClient, String, FlagValues) async throws -> Int32
  ) -> Int32 {
    runAsyncCommand(flags, arguments) { values, loop in
      let name = try values.optionalOperand()
      guard !name.isEmpty else {
        throw InvalidFlagError("usage: \(flags.command) \(flags.operands)")
      }
      let client = try values.apiClient(loop: loop)
      _ = try await client.fetchBuildToolsImage()
      let releases = ReleaseClient(client: client, namespace: values.chosenNamespace(of: client))
      return try await body(releases, name, values)
    }
  }
}
