import Base
import Linux
import NodeAgentCore

/// Calls the plugins of a CNI chain.
struct CNIPlugins {
  let chain: CNIChain
  /// The pod; nil for STATUS and GC.
  var attachment: PodAttachment?
  /// The pod's network namespace, or nil if it no longer exists.
  var namespace: String?

  private static let timeout = Duration.seconds(60)
  private static let statusTimeout = Duration.seconds(5)

  /// Reads the node's CNI chain. Returns nil if the node uses the built-in network. The directory
  /// is read for each pod, because a network add-on usually writes its file while the node is
  /// running.
  static func configuredChain(
    _ settings: NetworkSettings, for pod: SandboxSpec? = nil
  ) throws(HostFailure) -> CNIChain? {
    guard let directory = settings.cniConfigurationDirectory else { return nil }
    let names = try trying(to: "list the CNI configurations in \(directory)") { () throws(Errno) in
      try Files.list(directory)
    }
    guard let name = CNIChain.chosenFile(among: names) else {
      throw HostFailure(
        "\(directory) has no .conflist, .conf or .json file; add a CNI network configuration to "
          + "that directory")
    }
    let path = directory + "/" + name
    let bytes = try trying(to: "read \(path)") { () throws(Errno) in try Files.read(path) }
    return try CNIChain(
      parsing: bytes, path: path, ports: pod?.ports ?? [],
      bandwidth: pod?.bandwidth ?? PodBandwidth(), settings: settings)
  }

  func add() throws(HostFailure) -> NetworkResult {
    var result: NetworkResult?
    for plugin in chain.plugins {
      let output = try call(plugin, .add, input: plugin.input(previous: result))
      do {
        result = try NetworkResult(decoding: output)
      } catch {
        throw HostFailure(
          "the CNI plugin \(plugin.type) did not return valid JSON for the ADD command")
      }
    }
    guard let result, !result.addresses.isEmpty else {
      throw HostFailure(
        "the CNI plugins did not assign an IP address to the pod's interface \(PodLink.defaultPodInterface)"
      )
    }
    return result
  }

  /// Calls DEL. `result` is nil if ADD never succeeded.
  func delete(_ result: NetworkResult?) throws(HostFailure) {
    for plugin in chain.plugins.reversed() {
      do {
        _ = try call(plugin, .delete, input: plugin.input(previous: result))
      } catch {
        // A configuration that failed ADD usually fails DEL too. Requiring success would prevent
        // the pod from using a fixed configuration, and from being deleted.
        guard result == nil else { throw error }
      }
    }
  }

  func check(_ result: NetworkResult) throws(HostFailure) {
    for plugin in chain.plugins {
      _ = try call(plugin, .check, input: plugin.input(previous: result))
    }
  }

  /// Throws if a plugin is not installed, or reports that it cannot set up pods.
  func status() throws(HostFailure) {
    for plugin in chain.plugins {
      _ = try executable(of: plugin)
      if chain.allows(.status) { _ = try call(plugin, .status, input: plugin.networkInput()) }
    }
  }

  /// Calls GC on every plugin, even if one fails, and returns the errors.
  func collectGarbage(keeping sandboxIDs: [String]) -> [HostFailure] {
    chain.plugins.compactMap { plugin -> HostFailure? in
      do throws(HostFailure) {
        _ = try call(
          plugin, .collectGarbage, input: plugin.networkInput(validSandboxIDs: sandboxIDs))
        return nil
      } catch {
        return error
      }
    }
  }

  private func executable(of plugin: CNIChain.Plugin) throws(HostFailure) -> String {
    let builtIn = plugin.type == CNIRequest.pluginType ? "/proc/self/exe" : nil
    guard let path = Process.find(plugin.type, path: chain.searchPath) ?? builtIn else {
      throw HostFailure(
        "the CNI plugin \(plugin.type) was not found in \(chain.searchPath): install it, or "
          + "specify its directory with --cni-bin-dir")
    }
    return path
  }

  private func call(
    _ plugin: CNIChain.Plugin, _ command: CNIChain.Command, input: Bytes
  ) throws(HostFailure) -> Bytes {
    var program = ProcessSpecification(try executable(of: plugin))
    program.environment =
      Machine.environment.filter { !$0.hasPrefix("CNI_") && !$0.hasPrefix("PATH=") }
      + ["PATH=" + SubprocessRun.searchPath]
      + chain.environment(command, for: attachment, namespace: namespace)
    let run = try SubprocessRun(
      program, input: input, timeout: command == .status ? Self.statusTimeout : Self.timeout)
    guard run.hasSucceeded else {
      let message = CNIChain.errorMessage(in: run.output) ?? run.errorSummary
      throw HostFailure("the CNI plugin \(plugin.type) failed on \(command.rawValue): \(message)")
    }
    return run.output
  }
}
