import Base
import Linux
public import NodeAgentCore

/// Joins the pods of one node to the network, by the node's own routes or by CNI plugins.
///
/// Two files in the pod's sandbox make that safe against a crash at any moment. `attachment` is
/// written before the host is changed, and `result` when all is done. An attachment without a
/// result, or of an earlier sandbox, is undone and made again.
///
/// All calls block. They may run for several pods at once, but only one for each pod.
public final class PodNetwork: Sendable {
  let settings: NetworkSettings
  let nodeDirectory: String
  private let router: NodeRouter
  private let resolvers: ResolverLinks
  let bridgeFilter = BridgeFilter()

  public init(_ settings: NetworkSettings, nodeFolder: String) {
    self.settings = settings
    nodeDirectory = nodeFolder
    router = NodeRouter(settings, nodeFolder: nodeFolder)
    resolvers = ResolverLinks(nodeFolder: nodeFolder)
  }

  /// Connects the pod and completes its sandbox. It answers the pod's addresses, which stay the
  /// same as long as the sandbox stands; a pod on the host's network has none.
  func attach(
    _ pod: PodDirectory, _ spec: SandboxSpec, in sandbox: Sandbox
  ) throws(HostFailure) -> [String] {
    let folder = PodSandbox(pod)
    // A pod that runs already is not judged by settings that came later.
    if !folder.isCompleted, let refusal = settings.refusal(of: spec) {
      throw HostFailure(refusal.message)
    }
    var addresses: [String] = []
    if let namespace = sandbox.network {
      if let known = try resume(folder, sandboxID: sandbox.id, namespace: namespace) {
        addresses = known
      } else {
        addresses = try connect(pod, spec, sandboxID: sandbox.id, namespace: namespace)
      }
      if !spec.privateAddresses.isEmpty, !folder.isCompleted {
        let used = (addresses + settings.clusterDNS).compactMap { IPAddress($0) }
        try PrivateSubnets(pod: pod).connect(spec, in: namespace, clusterAddresses: used)
      }
    }
    try folder.complete(sandbox, spec, addresses: addresses, settings: settings)
    return addresses
  }

  /// Returns the network namespace of a connected pod. It is nil after a reboot.
  static func namespace(of pod: PodDirectory) throws(HostFailure) -> String? {
    let sandbox = PodSandbox(pod)
    guard let attachment = try sandbox.attachment() else { return nil }
    return try sandbox.network(ofSandbox: attachment.sandboxID)
  }

  /// Whether the pod was connected in a sandbox that certainly no longer exists.
  static func hasLostSandbox(_ pod: PodDirectory) -> Bool {
    guard let boot = try? Machine.bootName(), let attachment = try? PodSandbox(pod).attachment()
    else { return false }
    return !attachment.sandboxID.hasSuffix(boot.filter(\.isHexDigit))
  }

  /// Returns the addresses of a pod that is connected. A damaged record counts as none.
  static func addresses(of pod: PodDirectory) -> [String] {
    do {
      let path = PodSandbox(pod).resultPath
      return try SmallFile.read(at: path, as: NetworkResult.init(decoding:))?.addresses ?? []
    } catch {
      return []
    }
  }

  /// Returns a warning if a connected pod has bandwidth annotations that are not enforced.
  static func bandwidthWarning(for pod: PodDirectory, _ spec: SandboxSpec) -> PodNotice? {
    guard !spec.bandwidth.isEmpty else { return nil }
    do {
      return spec.bandwidthWarning(chain: try PodSandbox(pod).attachment()?.chain)
    } catch {
      return spec.bandwidthWarning(chain: nil)
    }
  }

  /// Returns the warnings that the node's DNS server has reported since the last call.
  func takeDNSWarnings() -> [PodNotice] {
    DNSBudgetReports(in: nodeDirectory + "/dns").take(resolvers: resolvers)
  }

  /// Undoes whatever was done for the pod, by its records alone.
  public func detach(_ pod: PodDirectory) throws(HostFailure) {
    let folder = PodSandbox(pod)
    let result = try SmallFile.read(at: folder.resultPath, as: NetworkResult.init(decoding:))
    try resolvers.remove(addresses: result?.addresses ?? [])
    // From here on `attach` must not take the pod for connected, but a repeated DEL still wants the
    // result.
    try trying(to: "rename \(folder.resultPath)") { () throws(Errno) in
      guard Files.exists(folder.resultPath) else { return }
      try Files.rename(folder.resultPath, to: folder.formerResultPath)
    }
    if let attachment = try folder.attachment() { try undo(attachment, in: folder) }
    try SmallFile.remove(at: folder.formerResultPath)
    try SmallFile.remove(at: folder.attachmentPath)
  }

  /// Puts back the tables that somebody has removed. It may run beside any other call.
  func repair() throws(HostFailure) {
    try bridgeFilter.repair()
    try router.repair()
  }

  /// Removes the node's own tables and routes, by its records alone.
  public func removeAll() throws(HostFailure) { try router.removeAll() }

  private func undo(_ attachment: PodAttachment, in folder: PodSandbox) throws(HostFailure) {
    guard let chain = attachment.chain else { return try router.disconnect(PodLink(attachment)) }
    let namespace = try folder.network(ofSandbox: attachment.sandboxID)
    let result = try SmallFile.read(at: folder.formerResultPath, as: NetworkResult.init(decoding:))
    // DEL must not overlap with the pod's CHECK or with GC.
    try withDirectoryLock(folder.path) { () throws(HostFailure) in
      try withDirectoryLock(lockDirectory, exclusive: false) { () throws(HostFailure) in
        try CNIPlugins(chain: chain, attachment: attachment, namespace: namespace).delete(result)
      }
    }
  }

  /// Finds the addresses of a pod that is connected already, and restores rules that it has lost.
  private func resume(_ folder: PodSandbox, sandboxID: String, namespace: String)
    throws(HostFailure) -> [String]?
  {
    guard let attachment = try folder.attachment(), attachment.sandboxID == sandboxID,
      let result = try SmallFile.read(at: folder.resultPath, as: NetworkResult.init(decoding:))
    else { return nil }
    if attachment.chain == nil {
      try router.adopt(
        PodLink(attachment), addresses: result.addresses.compactMap { IPAddress($0) },
        namespace: namespace)
    } else {
      try router.protectPluginPods()
    }
    try bridgeFilter.note(attachment.chain)
    // Earlier releases made links that the DNS server cannot follow.
    if let address = result.addresses.first.flatMap({ IPAddress($0) }),
      resolvers.pod(at: address) != attachment.pod
    {
      // The pod runs without them too, as it must on a full disk.
      try? resolvers.add(folder, of: attachment.pod, addresses: result.addresses)
    }
    return result.addresses
  }

  private func connect(
    _ pod: PodDirectory, _ spec: SandboxSpec, sandboxID: String, namespace: String
  ) throws(HostFailure) -> [String] {
    let folder = PodSandbox(pod)
    let isDamaged = try folder.attachment() == nil && Files.exists(folder.attachmentPath)
    try detach(pod)
    let chain = try CNIPlugins.configuredChain(settings, for: spec)
    let attachment = PodAttachment(spec, sandboxID: sandboxID, chain: chain)
    // `detach` could not tell which link the pod has.
    if isDamaged { try undo(attachment, in: folder) }
    let result: NetworkResult
    if let chain {
      try router.protectPluginPods()
      // Plugins keep their addresses on disk, so their DEL is owed even after a loss of power.
      try trying(to: "write \(folder.attachmentPath)") { () throws(Errno) in
        try Files.replace(folder.attachmentPath, with: attachment.encoded)
        try Files.syncFolder(pod.path)
      }
      result = try withDirectoryLock(lockDirectory, exclusive: false) { () throws(HostFailure) in
        try CNIPlugins(chain: chain, attachment: attachment, namespace: namespace).add()
      }
      try bridgeFilter.note(chain)
    } else {
      try SmallFile.write(attachment.encoded, at: folder.attachmentPath)
      result = NetworkResult(addresses: try router.connect(PodLink(attachment), to: namespace))
    }
    try SmallFile.write(result.encoded, at: folder.resultPath)
    try resolvers.add(folder, of: spec.pod, addresses: result.addresses)
    return result.addresses
  }
}

extension PodSandbox {
  var attachmentPath: String { path + "/attachment" }
  var resultPath: String { path + "/result" }
  fileprivate var formerResultPath: String { path + "/result.former" }

  func attachment() throws(HostFailure) -> PodAttachment? {
    try SmallFile.read(at: attachmentPath, as: PodAttachment.init(decoding:))
  }
}
