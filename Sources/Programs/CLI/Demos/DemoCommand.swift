import Base
import ClusterCore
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
    var flags = FlagSet.forClusterCommand("keelson demo", operands: "[NAME]")
    flags.declare(
      "keep", .boolean, help: "keep the demo's namespace afterwards so that you can inspect it")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      guard !values.operands.isEmpty else {
        printOutput("Run one of these demos on the local cluster with `keelson demo NAME`:\n")
        printOutput(
          TextTable.indented.text(Demonstration.all.map { [$0.name, $0.summary] }), terminator: "")
        return 0
      }
      return runOnEventLoop { try await DemoRunner(values: values, loop: $0).run() }
    }
  }
}

/// Runs a demo on this host's cluster: it provides the image and the output, and handles signals.
private struct DemoRunner: Sendable {
  let values: FlagValues
  let loop: EventLoop

  private static let interruptedCode: Int32 = 130

  func run() async throws -> Int32 {
    let demonstration = try selectedDemo()
    let session = try await makeSession(for: demonstration)
    let task = Task(executorPreference: loop) { try await demonstration.run(on: session) }
    _ = try SignalSource([.interrupt, .terminate, .hangUp], loop: loop) { _ in
      // A second signal exits without waiting for the cleanup.
      if task.isCancelled { Machine.exit(Self.interruptedCode) }
      task.cancel()
    }
    let outcome = await task.result
    if case .failure(let error) = outcome, !task.isCancelled { printError("Error: \(error)") }
    try await session.cleanUp(keeping: values.boolean("keep"))
    if task.isCancelled { return Self.interruptedCode }
    return if case .success = outcome { 0 } else { 1 }
  }

  private func selectedDemo() throws(InvalidFlagError) -> Demonstration {
    let name = try values.optionalOperand()
    if let found = Demonstration.all.first(where: { $0.name == name }) { return found }
    let names = Demonstration.all.map(\.name).joined(separator: ", ")
    throw InvalidFlagError("unknown demo \"\(name)\"; choose one of \(names)")
  }

  private func makeSession(for demonstration: Demonstration) async throws -> DemoSession {
    let directory = try ClusterDirectory(clusterPath(values))
    guard Files.exists(directory.kubeconfig) else {
      throw CommandError(
        "no cluster found in \(directory.path)", advice: "create one with `keelson up`")
    }
    try SelectedCluster(values).requireWritable()
    let client = try APIClient(kubeconfig: directory.kubeconfig, loop: loop)
    let nodes = try DemoNodes(await client.list("/api/v1/nodes")) {
      Files.exists(directory.nodePath($0))
    }
    if nodes.runContainers {
      try buildImage(in: directory)
    } else if demonstration.needsContainers {
      throw CommandError(
        "demo \(demonstration.name) requires containers, but this cluster does not run any",
        advice: "run 'keelson up --runtime containers' as root, and fix the problems that it prints"
      )
    }
    return DemoSession(for: demonstration, on: nodes, client: client) { line in
      // If the reader has exited, as with `| head`, the demo continues so that it cleans up.
      try? StandardStream.output.write(escapingControlCharacters(line + "\n"))
    }
  }

  private func buildImage(in directory: ClusterDirectory) throws {
    guard
      let busybox = Process.findExecutable("busybox", path: Machine.environmentValue("PATH") ?? "")
    else {
      throw CommandError(
        "cannot build the demo image: busybox was not found in PATH",
        advice: "install it with: apt-get install busybox-static")
    }
    try ImageDirectory(directory.images).buildImage(
      ImageReference(DemoNodes.image), fromHost: [busybox])
  }
}
