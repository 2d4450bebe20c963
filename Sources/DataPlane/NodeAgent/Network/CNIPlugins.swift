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

  /// Reads the node's CNI chain; nil if the node uses the built-in network. The directory is read
  /// for each pod, because a network add-on usually writes its file while the node is running.
  static func readConfiguredChain(
    _ settings: NetworkSettings, for pod: SandboxSpec? = nil
  ) throws(HostOperationError) -> CNIChain? {
    guard let directory = settings.cniConfigurationDirectory else { return nil }
    let names = try mapErrnoToHostFailure(to: "list the CNI configurations in \(directory)") {
      () throws(Errno) in
      try Files.list(directory)
    }
    guard let name = CNIChain.selectConfigurationFile(among: names) else {
      throw HostOperationError(
        "\(directory) has no .conflist, .conf or .json file; add a CNI network configuration to "
          + "that directory")
    }
    let path = directory + "/" + name
    return try CNIChain(
      parsing: HostFileOperations.read(path), path: path, ports: pod?.ports ?? [],
      bandwidth: pod?.bandwidth ?? PodBandwidth(), settings: settings)
  }

  func runAddCommand() throws(HostOperationError) -> PodNetworkResult {
    var result: PodNetworkResult?
    for plugin in chain.plugins {
      let output = try runPlugin(plugin, .add, input: plugin.podCommandInput(previous: result))
      do { result = try PodNetworkResult(decoding: output) } catch {
        throw HostOperationError(
          "the CNI plugin \(plugin.type) did not return valid JSON for the ADD command")
      }
    }
    guard let result, !result.addresses.isEmpty else {
      throw HostOperationError(
        "the CNI plugins did not assign an IP address to the pod's interface \(PodLink.defaultPodInterface)"
      )
    }
    return result
  }

  /// `result` is nil if ADD never succeeded.
  func runDeleteCommand(_ result: PodNetworkResult?) throws(HostOperationError) {
    for plugin in chain.plugins.reversed() {
      do {
        _ = try runPlugin(plugin, .delete, input: plugin.podCommandInput(previous: result))
      } catch {
        // A configuration that failed ADD usually fails DEL too. Requiring success would prevent
        // the pod from using a fixed configuration, and from being deleted.
        guard result == nil else { throw error }
      }
    }
  }

  func runCheckCommand(_ result: PodNetworkResult) throws(HostOperationError) {
    for plugin in chain.plugins {
      _ = try runPlugin(plugin, .check, input: plugin.podCommandInput(previous: result))
    }
  }

  /// Throws if a plugin is not installed, or reports that it cannot set up pods.
  func runStatusCommand() throws(HostOperationError) {
    for plugin in chain.plugins {
      _ = try executablePath(of: plugin)
      if chain.allows(.status) {
        _ = try runPlugin(plugin, .status, input: plugin.networkCommandInput())
      }
    }
  }

  /// Calls GC on every plugin, even if one fails, and returns the errors.
  func collectGarbage(keeping sandboxIDs: [String]) -> [HostOperationError] {
    chain.plugins.compactMap { plugin -> HostOperationError? in
      do throws(HostOperationError) {
        _ = try runPlugin(
          plugin, .collectGarbage, input: plugin.networkCommandInput(validSandboxIDs: sandboxIDs))
        return nil
      } catch {
        return error
      }
    }
  }

  private func executablePath(of plugin: CNIChain.Plugin) throws(HostOperationError) -> String {
    let builtIn = plugin.type == CNIRequest.pluginType ? "/proc/self/exe" : nil
    guard let path = Process.findExecutable(plugin.type, path: chain.searchPath) ?? builtIn else {
      throw HostOperationError(
        "the CNI plugin \(plugin.type) was not found in \(chain.searchPath): install it, or "
          + "specify its directory with --cni-bin-dir")
    }
    return path
  }

  private func runPlugin(
    _ plugin: CNIChain.Plugin, _ command: CNIChain.Command, input: Bytes
  ) throws(HostOperationError) -> Bytes {
    var program = ProcessSpecification(try executablePath(of: plugin))
    program.environment =
      Machine.environment.filter { !$0.hasPrefix("CNI_") && !$0.hasPrefix("PATH=") }
      + ["PATH=" + SubprocessResult.searchPath]
      + chain.environmentVariables(command, for: attachment, namespace: namespace)
    let run = try SubprocessResult(
      program, input: input, timeout: command == .status ? Self.statusTimeout : Self.timeout)
    guard run.hasSucceeded else {
      let message = CNIChain.errorMessage(in: run.output) ?? run.errorSummary
      throw HostOperationError(
        "the CNI plugin \(plugin.type) failed on \(command.rawValue): \(message)")
    }
    return run.output
  }
}
