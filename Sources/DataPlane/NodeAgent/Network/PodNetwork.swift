import Base
import Linux
public import NodeAgentCore

/// Connects the pods of one node to the network, with the built-in routing or with CNI plugins.
///
/// Two files in the pod's sandbox directory make this crash-safe. `attachment` is written before
/// the host is changed, and `result` afterwards. An attachment that has no result, or belongs to an
/// earlier sandbox, is undone and recreated.
///
/// All calls block. Calls for different pods may run concurrently, but calls for one pod must not.
public final class PodNetwork: Sendable {
  let settings: NetworkSettings
  let nodePath: String
  private let router: NodeRouter
  private let resolvers: PodResolvConfLinks
  let bridgeFilter = BridgeNetfilter()

  public init(_ settings: NetworkSettings, nodeDirectory: String) {
    self.settings = settings
    nodePath = nodeDirectory
    router = NodeRouter(settings, nodeDirectory: nodeDirectory)
    resolvers = PodResolvConfLinks(nodeDirectory: nodeDirectory)
  }

  /// Connects the pod and completes its sandbox. Returns the pod's addresses, which do not change
  /// while the sandbox exists. A host-network pod has none.
  func attach(
    _ pod: PodDirectory, _ spec: SandboxSpec, in sandbox: Sandbox
  ) throws(HostOperationError) -> [String] {
    let podSandbox = PodSandbox(pod)
    // A pod that is already running is not validated against newer settings.
    if !podSandbox.isCompleted, let failure = settings.admissionFailure(of: spec) {
      throw HostOperationError(failure.message)
    }
    var addresses: [String] = []
    if let namespace = sandbox.network {
      if let existing = try restoreExistingAttachment(
        podSandbox, spec, sandboxID: sandbox.id, namespace: namespace)
      {
        addresses = existing
      } else {
        addresses = try connect(pod, spec, sandboxID: sandbox.id, namespace: namespace)
      }
      if !spec.privateAddresses.isEmpty, !podSandbox.isCompleted {
        let used = (addresses + settings.clusterDNS).compactMap { IPAddress($0) }
        try PrivateSubnets(pod: pod).connectPod(spec, in: namespace, clusterAddresses: used)
      }
      if spec.composeService != nil,
        let server = settings.clusterDNS.compactMap({ IPv4Address($0) }).first
      {
        do throws(HostOperationError) {
          try DockerDNSRedirect.install(server: server, in: namespace)
        } catch {
          // A running pod must not fail, even if it has removed its interface.
          guard podSandbox.isCompleted else { throw error }
        }
      }
    } else if !podSandbox.isCompleted {
      // Another pod's allocated port would divert the connections of a host-network pod.
      _ = try HostPortAllocation(pod: pod).allocate(for: spec)
    }
    try podSandbox.writeSysctlsAndDNSFiles(sandbox, spec, addresses: addresses, settings: settings)
    return addresses
  }

  /// Returns the network namespace of a connected pod, or nil after a reboot.
  static func networkNamespacePath(of pod: PodDirectory) throws(HostOperationError) -> String? {
    let sandbox = PodSandbox(pod)
    guard let attachment = try sandbox.readNetworkAttachment() else { return nil }
    return try sandbox.networkNamespacePath(ofSandbox: attachment.sandboxID)
  }

  /// Whether the pod was connected in a sandbox that certainly no longer exists.
  static func hasLostSandbox(_ pod: PodDirectory) -> Bool {
    guard let boot = try? Machine.bootID(),
      let attachment = try? PodSandbox(pod).readNetworkAttachment()
    else { return false }
    return !attachment.sandboxID.hasSuffix(boot.filter(\.isHexDigit))
  }

  /// Returns the addresses of a connected pod, or none if its result file is corrupt.
  static func addresses(of pod: PodDirectory) -> [String] {
    (try? PodSandbox(pod).readNetworkResult()?.addresses) ?? []
  }

  /// Returns a warning if a connected pod has bandwidth annotations that are not enforced.
  static func bandwidthWarning(for pod: PodDirectory, _ spec: SandboxSpec) -> PodEventRecord? {
    guard !spec.bandwidth.isEmpty else { return nil }
    return spec.bandwidthWarning(chain: try? PodSandbox(pod).readNetworkAttachment()?.chain)
  }

  func drainDNSWarnings() -> [PodEventRecord] {
    DNSQueryLimitReports(in: nodePath + "/dns").drainWarnings(resolvers: resolvers)
  }

  /// Disconnects the pod, using only its state files.
  public func detach(_ pod: PodDirectory) throws(HostOperationError) {
    let podSandbox = PodSandbox(pod)
    if let addresses = try podSandbox.readNetworkResult()?.addresses {
      try resolvers.removeLinks(ofPod: pod.uid, addresses: addresses)
      // Ignore errors, because a full disk must not prevent a pod from stopping.
      try? router.markReservationsUsed(byPod: pod.uid)
    }
    // After the rename, `attach` no longer treats the pod as connected, but a repeated DEL can
    // still read the result.
    try mapErrnoToHostFailure(to: "rename \(podSandbox.resultPath)") { () throws(Errno) in
      guard Files.exists(podSandbox.resultPath) else { return }
      try Files.rename(podSandbox.resultPath, to: podSandbox.previousResultPath)
    }
    if let attachment = try podSandbox.readNetworkAttachment() {
      try undoAttachment(attachment, in: podSandbox)
    }
    try HostFileOperations.removeTree(podSandbox.previousResultPath)
    try HostFileOperations.removeTree(podSandbox.attachmentPath)
  }

  /// Restores tables and routes that other software has removed. Other calls may run concurrently.
  func repairTablesAndRoutes() throws(HostOperationError) {
    try bridgeFilter.enableSysctls()
    try router.repairTablesAndRoutes()
  }

  /// Removes the node's tables and routes, using only its state files.
  public func removeTablesAndRoutes() throws(HostOperationError) {
    try router.removeTablesAndRoutes()
  }

  private func undoAttachment(_ attachment: PodAttachment, in podSandbox: PodSandbox)
    throws(HostOperationError)
  {
    guard let chain = attachment.chain else { return try router.disconnect(PodLink(attachment)) }
    try router.forgetCNIPod(attachment)
    let namespace = try podSandbox.networkNamespacePath(ofSandbox: attachment.sandboxID)
    let result = try SmallStateFile.read(
      at: podSandbox.previousResultPath, as: PodNetworkResult.init(decoding:))
    // DEL must not overlap with the pod's CHECK or with GC.
    try withDirectoryLock(podSandbox.path) { () throws(HostOperationError) in
      try withDirectoryLock(lockDirectory, exclusive: false) { () throws(HostOperationError) in
        try CNIPlugins(chain: chain, attachment: attachment, namespace: namespace).runDeleteCommand(
          result)
      }
    }
  }

  /// Returns the addresses of an already connected pod, and restores any missing rules.
  private func restoreExistingAttachment(
    _ podSandbox: PodSandbox, _ spec: SandboxSpec, sandboxID: String, namespace: String
  ) throws(HostOperationError) -> [String]? {
    guard let attachment = try podSandbox.readNetworkAttachment(),
      attachment.sandboxID == sandboxID, let result = try podSandbox.readNetworkResult()
    else { return nil }
    if attachment.chain == nil {
      let addresses = result.addresses.compactMap { IPAddress($0) }
      try router.adoptConnectedPod(PodLink(attachment), addresses: addresses, namespace: namespace)
      // Ignore errors, because the pod must keep running on a full disk.
      if let claim = spec.addressClaim { try? router.reserve(addresses, for: claim) }
    } else {
      // Ignore errors, because the pod must keep running on a full disk.
      try? router.allowCNIPod(attachment, addresses: result.addresses)
      try? router.filterCNIPodTraffic()
      try router.dropUnencryptedCNIPodTraffic()
    }
    try bridgeFilter.enableIfNeeded(attachment.chain)
    // Recreate the resolv.conf links that the DNS server cannot follow.
    if let address = result.addresses.first.flatMap({ IPAddress($0) }),
      resolvers.pod(at: address) != attachment.pod
        || resolvers.composeService(at: address) != spec.composeService
    {
      // Ignore errors, because the links are optional and the pod must keep running on a full disk.
      try? resolvers.addLinks(podSandbox, of: spec, addresses: result.addresses)
    }
    return result.addresses
  }

  private func connect(
    _ pod: PodDirectory, _ spec: SandboxSpec, sandboxID: String, namespace: String
  ) throws(HostOperationError) -> [String] {
    let podSandbox = PodSandbox(pod)
    let isCorrupt =
      try podSandbox.readNetworkAttachment() == nil && Files.exists(podSandbox.attachmentPath)
    try detach(pod)
    let allocated = try HostPortAllocation(pod: pod).allocate(for: spec)
    var spec = spec
    spec.ports += allocated
    let chain = try CNIPlugins.readConfiguredChain(settings, for: spec)
    let attachment = PodAttachment(spec, sandboxID: sandboxID, chain: chain)
    // With a corrupt attachment file, `detach` could not determine the pod's link.
    if isCorrupt { try undoAttachment(attachment, in: podSandbox) }
    let result: PodNetworkResult
    if let chain {
      try router.filterCNIPodTraffic()
      try router.dropUnencryptedCNIPodTraffic()
      // Plugins store their addresses on disk, so DEL must be called even after a power failure.
      try mapErrnoToHostFailure(to: "write \(podSandbox.attachmentPath)") { () throws(Errno) in
        try Files.replace(podSandbox.attachmentPath, with: attachment.encoded)
        try Files.syncDirectory(pod.path)
      }
      result = try withDirectoryLock(lockDirectory, exclusive: false) {
        () throws(HostOperationError) in
        try CNIPlugins(chain: chain, attachment: attachment, namespace: namespace).runAddCommand()
      }
      try bridgeFilter.enableIfNeeded(chain)
      try router.allowCNIPod(attachment, addresses: result.addresses)
    } else {
      try SmallStateFile.write(attachment.encoded, at: podSandbox.attachmentPath)
      result = PodNetworkResult(
        addresses: try router.connect(PodLink(attachment), to: namespace, claim: spec.addressClaim))
    }
    try SmallStateFile.write(result.encoded, at: podSandbox.resultPath)
    try resolvers.addLinks(podSandbox, of: spec, addresses: result.addresses)
    return result.addresses
  }
}

extension PodSandbox {
  var attachmentPath: String { path + "/attachment" }
  var resultPath: String { path + "/result" }
  fileprivate var previousResultPath: String { path + "/result.former" }

  func readNetworkAttachment() throws(HostOperationError) -> PodAttachment? {
    try SmallStateFile.read(at: attachmentPath, as: PodAttachment.init(decoding:))
  }

  func readNetworkResult() throws(HostOperationError) -> PodNetworkResult? {
    try SmallStateFile.read(at: resultPath, as: PodNetworkResult.init(decoding:))
  }
}
