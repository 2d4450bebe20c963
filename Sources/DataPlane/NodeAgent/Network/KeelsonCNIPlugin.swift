import Base
import Cryptography
import Linux
import Netlink
import NodeAgentCore

/// The CNI plugin `keelson`: the `keelson` program, run with `CNI_COMMAND` and no arguments.
///
/// The state is in `DATADIR/NETWORK/MODE-NETNS`, where NETNS identifies the caller's network
/// namespace, because several nodes may share a file system. A directory lock serializes calls.
///
///     attachments/LINK    a `CNIAttachmentRecord`, written before the host is changed
///     network/            see `NodeRouter`
public struct KeelsonCNIPlugin {
  private let request: CNIRequest
  private let directory: String

  /// Handles the request in the environment and on standard input. Returns the exit code.
  public static func run() -> Int32 {
    var input = Bytes("")
    var (output, code) = (Bytes(""), Int32(0))
    do throws(CNIError) {
      input = try withErrorCode(with: .ioFailure) { () throws(HostOperationError) in try readInput()
      }
      if Machine.environmentValue("CNI_COMMAND") == "VERSION" {
        output = CNIRequest.versionResponse(to: input)
      } else {
        let request = try CNIRequest(input: input, environment: Machine.environmentValue)
        output = try KeelsonCNIPlugin(request).handleRequest()
      }
    } catch {
      (output, code) = (error.encodeResponse(to: input), 1)
    }
    do {
      try StandardStream.output.write(output)
      return code
    } catch {
      return 1
    }
  }

  private static func readInput() throws(HostOperationError) -> Bytes {
    var input = ByteBuffer()
    while input.count <= SubprocessResult.outputBytesMax {
      let part = try mapErrnoToHostFailure(to: "read standard input") { () throws(Errno) in
        try StandardStream.input.read(1 << 16)
      }
      if part.isEmpty { return input.bytes }
      input.write(part)
    }
    throw HostOperationError("the network configuration is larger than 1 MiB")
  }

  private init(_ request: CNIRequest) throws(CNIError) {
    let host = try Self.namespaceID("/proc/self/ns/net")
    if !request.namespace.isEmpty, try Self.namespaceID(request.namespace) == host {
      throw CNIError(.invalidEnvironment, "CNI_NETNS must not be the host's network namespace")
    }
    self.request = request
    directory = "\(request.dataDirectory)/\(request.network)/\(request.mode.rawValue)-\(host)"
  }

  private static func namespaceID(_ path: String) throws(CNIError) -> UInt64 {
    try withErrorCode(with: .unknownContainer) { () throws(HostOperationError) in
      try mapErrnoToHostFailure(to: "open the network namespace \(path)") { () throws(Errno) in
        try Files.status(path).inode
      }
    }
  }

  private var recordDirectory: String { directory + "/attachments" }
  private var filter: ARPFilter { ARPFilter(network: request.network) }

  private func handleRequest() throws(CNIError) -> Bytes {
    switch request.command {
    case .add: return try request.mode == .routed ? addRoutedAttachment() : addBridgedAttachment()
    case .delete:
      try withLock { () throws(HostOperationError) in
        try removeAttachments { $0 == request.attachment }
      }
    case .check:
      let addresses = try request.previousResultAddresses()
      let settings = request.mode == .routed ? try request.parseNetworkSettings() : nil
      try withLock { () throws(HostOperationError) in try checkAttachment(addresses, settings) }
    case .collectGarbage:
      let valid = try request.validAttachments()
      try withLock { () throws(HostOperationError) in try removeAttachments { !valid.contains($0) }
      }
    case .status:
      try withErrorCode(with: .unavailable) { () throws(HostOperationError) in
        _ = try NFTable.nftProgramPath()
        // The lookup fails if the kernel has no nftables or the caller lacks privileges.
        _ = try NFTable(name: CNIRequest.pluginType, family: .v4).exists()
      }
    }
    return Bytes("")
  }

  @discardableResult
  private func withLock<Value>(_ body: () throws(HostOperationError) -> Value) throws(CNIError)
    -> Value
  {
    try withErrorCode(with: .operationFailed) { () throws(HostOperationError) in
      try HostFileOperations.makeDirectories(recordDirectory)
      return try withDirectoryLock(directory, body)
    }
  }

  // MARK: - ADD

  private func addRoutedAttachment() throws(CNIError) -> Bytes {
    let (settings, key) = (try request.parseNetworkSettings(), request.attachment)
    let name = "\(request.network)/\(key.containerID)/\(key.interfaceName)"
    let link = PodLink(
      name: PodLink.hostInterfaceName(for: Hex.encode(Digest.hash(Bytes(name), .sha256))),
      podInterface: key.interfaceName, ports: try request.parsePortMappings())
    return try withLock { () throws(HostOperationError) in
      // First remove the attachments of containers that no longer exist, so that their host ports
      // cannot forward to a reused address.
      try removeAttachments { _ in false }
      guard try Self.findInterface(link.name) == nil,
        try Self.findInterface(link.podInterface, in: request.namespace) == nil
      else {
        throw HostOperationError("the container already has the interface \(link.podInterface)")
      }
      try SmallStateFile.write(CNIAttachmentRecord(key, link: link).encoded, at: recordPath(link))
      do throws(HostOperationError) {
        let addresses = try NodeRouter(settings, nodeDirectory: directory)
          .connect(link, to: request.namespace)
        let interface = try Self.findInterface(link.podInterface, in: request.namespace)
        return request.encodeResult(
          link: link, hardwareAddress: interface?.hardwareAddress ?? [], addresses: addresses)
      } catch {
        try removeAttachments { $0 == key }
        throw error
      }
    }
  }

  private func addBridgedAttachment() throws(CNIError) -> Bytes {
    let link = PodLink(
      name: try request.bridgePort(), podInterface: request.attachment.interfaceName, ports: [])
    let record = CNIAttachmentRecord(
      request.attachment, link: link, addresses: try request.previousResultAddresses())
    try withLock { () throws(HostOperationError) in
      try SmallStateFile.write(record.encoded, at: recordPath(link))
      try loadNFTScript(filter.nftScript(for: readRecords()))
    }
    return request.unchangedResult
  }

  // MARK: - DEL and GC

  /// Removes the selected attachments, and those whose veth pair no longer exists. The last
  /// attachment's removal also removes the network's rules and routes.
  private func removeAttachments(where isSelected: (CNIRequest.AttachmentKey) -> Bool)
    throws(HostOperationError)
  {
    let router = NodeRouter(NetworkSettings(), nodeDirectory: directory)
    var failure: HostOperationError?
    for record in try readRecords() {
      do throws(HostOperationError) {
        let exists = try Self.findInterface(record.link.name) != nil
        guard isSelected(record.attachment) || !exists else { continue }
        if request.mode == .routed { try router.disconnect(record.link) }
        try HostFileOperations.removeTree(recordPath(record.link))
      } catch {
        failure = failure ?? error
      }
    }
    let remaining = try readRecords()
    switch request.mode {
    case .routed: if remaining.isEmpty { try router.removeTablesAndRoutes() }
    case .arpSuppression: try loadNFTScript(filter.nftScript(for: remaining))
    }
    if let failure { throw failure }
  }

  // MARK: - CHECK

  /// `settings` is nil in the mode `arp-suppression`.
  private func checkAttachment(_ addresses: [IPAddress], _ settings: NetworkSettings?)
    throws(HostOperationError)
  {
    guard let link = try readRecords().first(where: { $0.attachment == request.attachment })?.link
    else {
      throw HostOperationError("the container is not attached to the network \(request.network)")
    }
    guard let settings else { return try loadNFTScript(filter.existenceCheck) }
    guard let hostSide = try Self.findInterface(link.name), hostSide.isUp,
      let containerSide = try Self.findInterface(link.podInterface, in: request.namespace),
      containerSide.isUp
    else { throw HostOperationError("the veth pair \(link.name) is missing or down") }
    for network in settings.families {
      guard let address = addresses.first(where: { network.podRange.contains($0) }) else {
        continue
      }
      let missing = try mapErrnoToHostFailure(to: "read addresses and routes") { () throws(Errno) in
        try describeMissingConfiguration(
          for: address, hostSide: hostSide, containerSide: containerSide)
      }
      if let missing { throw HostOperationError("\(missing) is missing") }
      let routing = NodeRouting(range: network.podRange, nodeDirectory: directory)
      for table in [routing.table] + (link.ports.isEmpty ? [] : [link.table])
      where try !NFTable(name: table, family: network.family).exists() {
        throw HostOperationError("the nftables table \(table) is missing")
      }
    }
  }

  private func describeMissingConfiguration(
    for address: IPAddress, hostSide: NetworkLink, containerSide: NetworkLink
  ) throws(Errno) -> String? {
    var host = try NetlinkSocket(.route)
    var pod = try NetlinkSocket.openRouteSocket(in: request.namespace)
    let family = address.family
    let assigned = try pod.dump(LinkAddress.listRequest(family)) { try LinkAddress($0) }
    guard assigned.contains(where: { $0.address == address && $0.linkIndex == containerSide.index })
    else { return "the address \(address) of the container" }
    guard host.route(to: address)?.linkIndex == hostSide.index else {
      return "the host's route to \(address)"
    }
    let routes = try pod.dump(NetworkRoute.listRequest(family)) { try NetworkRoute($0) }
    let hasDefault = routes.contains { $0.prefixLength == 0 }
    return hasDefault || !request.expectsDefaultRoute(family)
      ? nil : "the container's \(family) default route"
  }

  // MARK: - Host state

  private func recordPath(_ link: PodLink) -> String { recordDirectory + "/" + link.name }

  private func readRecords() throws(HostOperationError) -> [CNIAttachmentRecord] {
    try HostFileOperations.list(recordDirectory).sorted().map { name throws(HostOperationError) in
      try SmallStateFile.read(
        at: recordDirectory + "/" + name, as: CNIAttachmentRecord.init(decoding:))
    }.compactMap { $0 }
  }

  private func loadNFTScript(_ script: String) throws(HostOperationError) {
    try NFTable(name: filter.table, family: .v4).loadScript(script)
  }

  private static func findInterface(
    _ name: String, in namespace: String = "/proc/self/ns/net"
  ) throws(HostOperationError) -> NetworkLink? {
    try mapErrnoToHostFailure(to: "look up the interface \(name) in \(namespace)") {
      () throws(Errno) in
      var kernel = try NetlinkSocket.openRouteSocket(in: namespace)
      return try kernel.link(named: name)
    }
  }
}

private func withErrorCode<Value>(
  with code: CNIError.Code, _ body: () throws(HostOperationError) -> Value
) throws(CNIError) -> Value {
  do throws(HostOperationError) {
    return try body()
  } catch {
    throw CNIError(code, error.message)
  }
}
