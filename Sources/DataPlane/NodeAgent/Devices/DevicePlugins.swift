import Base
import EventLoop
import Linux
import NodeAgentCore
import Objects

/// The resources that device plugins provide. Calls block, except for `resources`.
///
/// The resource names are stored on disk, so that after a restart a pod waits for the plugin
/// instead of starting without its devices.
final class DevicePlugins: Sendable {
  private let file: String
  private let known: Guarded<Set<String>>
  /// Serializes the writes of `file`.
  private let writing = Guarded(false)
  private let client: PluginClient
  private let watches: LoopBound<DevicePluginWatches>

  init(_ node: NodeDirectory, client: PluginClient, watches: LoopBound<DevicePluginWatches>)
    throws(Errno)
  {
    let file = node.path + "/device-resources"
    let text = try Files.readIfExists(file)?.text ?? ""
    known = Guarded(Set(text.split(byte: "\n").map(String.init)))
    (self.file, self.client, self.watches) = (file, client, watches)
  }

  var resources: Set<String> { known.withLock { $0 } }

  func connect(resource: String, socket: String) throws(HostOperationError) {
    guard resource.contains(byte: "/"), !resource.contains(bytes: "kubernetes.io/"),
      NameSyntax.validateQualifiedName(resource).isEmpty
    else { throw HostOperationError("\"\(resource)\" is not the name of an extended resource") }
    let plugin = DevicePlugin(
      socket: socket, options: try client.send(DevicePlugin.optionsCall, to: socket))
    try writing.withLock { _ throws(HostOperationError) in
      guard !resources.contains(resource) else { return }
      let text = resources.union([resource]).sorted().map { $0 + "\n" }.joined()
      try HostFileOperations.replace(file, with: Bytes(text))
      known.withLock { _ = $0.insert(resource) }
    }
    client.loop.submit { [watches] in watches.value.watch(plugin, for: resource) }
  }

  /// Throws if the plugin is not connected.
  func plugin(for resource: String) throws(HostOperationError) -> DevicePlugin {
    let plugin: DevicePlugin? = try client.waitSynchronously { [watches] in
      $0(watches.value.plugin(for: resource))
    }
    guard let plugin else {
      throw HostOperationError(
        "the device plugin for \(resource) is not registered; check that it is running")
    }
    return plugin
  }
}
