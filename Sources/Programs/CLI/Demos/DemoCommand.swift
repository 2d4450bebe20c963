import Base
import CommandKit
import EventLoop
import ImageStore
import ImageStoreCore
import KubeClient
import Linux

extension Command {
  static let demo = Command(
    "demo", summary: "Run a short demo of a Kubernetes feature on the local cluster.",
    operands: .words(Demonstration.all.map(\.name))
  ) {
    var flags = FlagSet.ofCluster("keelson demo", operands: "[NAME]")
    flags.declare(
      "keep", .boolean, help: "keep the demo's namespace afterwards so that you can inspect it")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      guard !values.operands.isEmpty else {
        say("Run one of these demos on the local cluster with `keelson demo NAME`:\n")
        say(
          TextTable.indented.text(Demonstration.all.map { [$0.name, $0.summary] }), terminator: "")
        return 0
      }
      return onLoop { try await DemoRun(values: values, loop: $0).run() }
    }
  }
}

/// Gives a demonstration this host's cluster, an image, the terminal and its signals.
private struct DemoRun: Sendable {
  let values: FlagValues
  let loop: EventLoop

  private static let interruptedCode: Int32 = 130

  func run() async throws -> Int32 {
    let demonstration = try chosen()
    let stage = try await stage(for: demonstration)
    let performance = Task(executorPreference: loop) { try await demonstration.perform(on: stage) }
    _ = try SignalSource([.interrupt, .terminate, .hangUp], loop: loop) { _ in
      // A second signal does not wait for the cleaning up.
      if performance.isCancelled { Machine.exit(Self.interruptedCode) }
      performance.cancel()
    }
    let outcome = await performance.result
    if case .failure(let error) = outcome, !performance.isCancelled { complain("Error: \(error)") }
    try await stage.close(keeping: values.boolean("keep"))
    if performance.isCancelled { return Self.interruptedCode }
    return if case .success = outcome { 0 } else { 1 }
  }

  private func chosen() throws(BadFlag) -> Demonstration {
    let name = try values.optionalOperand()
    if let found = Demonstration.all.first(where: { $0.name == name }) { return found }
    let names = Demonstration.all.map(\.name).joined(separator: ", ")
    throw BadFlag("unknown demo \"\(name)\"; choose one of \(names)")
  }

  private func stage(for demonstration: Demonstration) async throws -> Stage {
    let folder = try ClusterDirectory(clusterPath(values))
    guard Files.exists(folder.kubeconfig) else {
      throw CommandError(
        "no cluster found in \(folder.path)", advice: "create one with `keelson up`")
    }
    let client = try APIClient(kubeconfig: folder.kubeconfig, loop: loop)
    let nodes = try DemoNodes(await client.list("/api/v1/nodes")) { Files.exists(folder.node($0)) }
    if nodes.runContainers {
      try buildImage(in: folder)
    } else if demonstration.needsContainers {
      throw CommandError(
        "demo \(demonstration.name) requires containers, but this cluster does not run any",
        advice: "run 'keelson up --runtime containers' as root, and fix the problems that it prints"
      )
    }
    return Stage(for: demonstration, on: nodes, client: client) { line in
      // If the reader has exited, as with `| head`, the demo continues so that it cleans up.
      try? StandardStream.output.write(escaped(line + "\n"))
    }
  }

  private func buildImage(in folder: ClusterDirectory) throws {
    guard let busybox = Process.find("busybox", path: Machine.environmentValue("PATH") ?? "") else {
      throw CommandError(
        "cannot build the demo image: busybox was not found in PATH",
        advice: "install it with: apt-get install busybox-static")
    }
    try ImageDirectory(folder.images).build(ImageReference(DemoNodes.image), fromHost: [busybox])
  }
}
