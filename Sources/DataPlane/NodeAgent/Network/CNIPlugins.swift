import Base
import Linux
import NodeAgentCore

/// Calls the plugins of a CNI chain for one pod.
struct CNIPlugins {
  let chain: CNIChain
  let attachment: PodAttachment
  /// The pod's network namespace; nil where it is gone.
  let namespace: String?

  private static let patience = Duration.seconds(60)

  /// Reads the node's chain; nil where it routes by itself. The folder is read for each pod,
  /// because a network's add-on usually writes its file while the node runs.
  static func configuredChain(
    _ settings: NetworkSettings, ports: [PortMapping]
  ) throws(HostFailure) -> CNIChain? {
    guard let folder = settings.cniConfigurationFolder else { return nil }
    let names = try trying(to: "list the CNI configurations in \(folder)") { () throws(Errno) in
      try Files.list(folder)
    }
    guard let name = CNIChain.chosenFile(among: names) else {
      throw HostFailure(
        "the network is not ready: \(folder) has no .conflist, .conf or .json file; "
          + "add a CNI network configuration to that directory")
    }
    let path = folder + "/" + name
    let bytes = try trying(to: "read \(path)") { () throws(Errno) in try Files.read(path) }
    return try CNIChain(parsing: bytes, path: path, ports: ports, settings: settings)
  }

  func add() throws(HostFailure) -> NetworkResult {
    var result: NetworkResult?
    for plugin in chain.plugins {
      let output = try call(plugin, .add, previous: result)
      do {
        result = try NetworkResult(decoding: output)
      } catch {
        throw HostFailure(
          "the CNI plugin \(plugin.type) did not return valid JSON for the ADD command")
      }
    }
    guard let result, !result.addresses.isEmpty else {
      throw HostFailure(
        "the CNI plugins did not assign an IP address to the pod's interface \(PodLink.podEnd)")
    }
    return result
  }

  /// Calls DEL; `result` is nil where ADD never succeeded.
  func delete(_ result: NetworkResult?) throws(HostFailure) {
    for plugin in chain.plugins.reversed() {
      do {
        _ = try call(plugin, .delete, previous: result)
      } catch {
        // A configuration that failed ADD mostly fails DEL too. Insisting on it would keep the pod
        // from a mended configuration, and from being deleted.
        guard result == nil else { throw error }
      }
    }
  }

  private func call(
    _ plugin: CNIChain.Plugin, _ command: CNIChain.Command, previous: NetworkResult?
  ) throws(HostFailure) -> Bytes {
    guard let path = Process.find(plugin.type, path: chain.searchPath) else {
      throw HostFailure(
        "the CNI plugin \(plugin.type) was not found in \(chain.searchPath): install it, or "
          + "specify its directory with --cni-bin-dir")
    }
    var program = ProcessSpecification(path)
    program.environment =
      Machine.environment.filter { !$0.hasPrefix("CNI_") && !$0.hasPrefix("PATH=") }
      + ["PATH=" + ProgramRun.searchPath]
      + chain.environment(command, for: attachment, namespace: namespace)
    let run = try ProgramRun(
      program, input: plugin.input(previous: previous), patience: Self.patience)
    guard run.hasSucceeded else {
      let complaint = CNIChain.complaint(in: run.output) ?? run.complaint
      throw HostFailure("the CNI plugin \(plugin.type) failed on \(command.rawValue): \(complaint)")
    }
    return run.output
  }
}
