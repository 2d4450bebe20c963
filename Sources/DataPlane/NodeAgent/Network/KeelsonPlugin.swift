import Base
import Cryptography
import Linux
import Netlink
import NodeAgentCore

/// The CNI plugin `keelson`: the `keelson` program, run with `CNI_COMMAND` and no arguments.
///
/// The state is in `DATADIR/NETWORK/MODE-NETNS`, where NETNS identifies the caller's network
/// namespace, because several nodes may share a file system. A lock on the directory serializes
/// calls.
///
///     attachments/LINK    a `CNIRecord`, written before the host is changed
///     network/            see `NodeRouter`
public struct KeelsonPlugin {
  private let request: CNIRequest
  private let directory: String

  /// Handles the request in the environment and on standard input. Returns the exit code.
  public static func run() -> Int32 {
    var input = Bytes("")
    var (output, code) = (Bytes(""), Int32(0))
    do throws(CNIError) {
      input = try withErrorCode(with: .ioFailure) { () throws(HostFailure) in try readInput() }
      if Machine.environmentValue("CNI_COMMAND") == "VERSION" {
        output = CNIRequest.versionResponse(to: input)
      } else {
        let request = try CNIRequest(input: input, environment: Machine.environmentValue)
        output = try KeelsonPlugin(request).respond()
      }
    } catch {
      (output, code) = (error.response(to: input), 1)
    }
    do {
      try StandardStream.output.write(output)
      return code
    } catch {
      return 1
    }
  }

  private static func readInput() throws(HostFailure) -> Bytes {
    var input = ByteBuffer()
    while input.count <= SubprocessRun.outputBytesMax {
      let part = try trying(to: "read standard input") { () throws(Errno) in
        try StandardStream.input.read(1 << 16)
      }
      if part.isEmpty { return input.bytes }
      input.write(part)
    }
    throw HostFailure("the network configuration is larger than 1 MiB")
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
    try withErrorCode(with: .unknownContainer) { () throws(HostFailure) in
      try trying(to: "open the network namespace \(path)") { () throws(Errno) in
        try Files.status(path).inode
      }
    }
  }

  private var recordDirectory: String { directory + "/attachments" }
  private var filter: ARPFilter { ARPFilter(network: request.network) }

  private func respond() throws(CNIError) -> Bytes {
    switch request.command {
    case .add: return try request.mode == .routed ? addRouted() : addBridged()
    case .delete: try locked { () throws(HostFailure) in try remove { $0 == request.attachment } }
    case .check:
      let addresses = try request.previousAddresses()
      let settings = request.mode == .routed ? try request.settings() : nil
      try locked { () throws(HostFailure) in try check(addresses, settings) }
    case .collectGarbage:
      let valid = try request.validAttachments()
      try locked { () throws(HostFailure) in try remove { !valid.contains($0) } }
    case .status:
      try withErrorCode(with: .unavailable) { () throws(HostFailure) in
        _ = try NFTable.program()
        // The lookup fails if the kernel has no nftables or the caller lacks privileges.
        _ = try NFTable(name: CNIRequest.pluginType, family: .v4).exists()
      }
    }
    return Bytes("")
  }

  @discardableResult
  private func locked<Value>(_ body: () throws(HostFailure) -> Value) throws(CNIError) -> Value {
    try withErrorCode(with: .operationFailed) { () throws(HostFailure) in
      try trying(to: "create \(recordDirectory)") { () throws(Errno) in
        try Files.makeDirectories(recordDirectory)
      }
      return try withDirectoryLock(directory, body)
    }
  }

  // MARK: - ADD

  private func addRouted() throws(CNIError) -> Bytes {
    let (settings, key) = (try request.settings(), request.attachment)
    let name = "\(request.network)/\(key.containerID)/\(key.interfaceName)"
    let link = PodLink(
      name: PodLink.hostInterfaceName(for: Hex.encode(Digest.hash(Bytes(name), .sha256))),
      podInterface: key.interfaceName, ports: try request.ports())
    return try locked { () throws(HostFailure) in
      // A host port of a container that no longer exists must not lead to a reused address.
      try remove { _ in false }
      guard try Self.interface(link.name) == nil,
        try Self.interface(link.podInterface, in: request.namespace) == nil
      else {
        throw HostFailure("the container already has the interface \(link.podInterface)")
      }
      try SmallFile.write(CNIRecord(key, link: link).encoded, at: recordPath(link))
      do throws(HostFailure) {
        let addresses = try NodeRouter(settings, nodeDirectory: directory)
          .connect(link, to: request.namespace)
        let interface = try Self.interface(link.podInterface, in: request.namespace)
        return request.result(
          link: link, hardwareAddress: interface?.hardwareAddress ?? [], addresses: addresses)
      } catch {
        try remove { $0 == key }
        throw error
      }
    }
  }

  private func addBridged() throws(CNIError) -> Bytes {
    let link = PodLink(
      name: try request.bridgePort(), podInterface: request.attachment.interfaceName, ports: [])
    let record = CNIRecord(
      request.attachment, link: link, addresses: try request.previousAddresses())
    try locked { () throws(HostFailure) in
      try SmallFile.write(record.encoded, at: recordPath(link))
      try load(filter.rules(for: records()))
    }
    return request.unchangedResult
  }

  // MARK: - DEL and GC

  /// Removes the selected attachments, and those whose veth pair no longer exists. The last
  /// attachment's removal also removes the network's rules and routes.
  private func remove(where isSelected: (CNIRequest.Attachment) -> Bool) throws(HostFailure) {
    let router = NodeRouter(NetworkSettings(), nodeDirectory: directory)
    var failure: HostFailure?
    for record in try records() {
      do throws(HostFailure) {
        let exists = try Self.interface(record.link.name) != nil
        guard isSelected(record.attachment) || !exists else { continue }
        if request.mode == .routed { try router.disconnect(record.link) }
        try SmallFile.remove(at: recordPath(record.link))
      } catch {
        failure = failure ?? error
      }
    }
    let remaining = try records()
    switch request.mode {
    case .routed: if remaining.isEmpty { try router.removeAll() }
    case .arpSuppression: try load(filter.rules(for: remaining))
    }
    if let failure { throw failure }
  }

  // MARK: - CHECK

  /// `settings` is nil in the mode `arp-suppression`.
  private func check(_ addresses: [IPAddress], _ settings: NetworkSettings?) throws(HostFailure) {
    guard let link = try records().first(where: { $0.attachment == request.attachment })?.link
    else { throw HostFailure("the container is not attached to the network \(request.network)") }
    guard let settings else { return try load(filter.existenceCheck) }
    guard let hostSide = try Self.interface(link.name), hostSide.isUp,
      let containerSide = try Self.interface(link.podInterface, in: request.namespace),
      containerSide.isUp
    else { throw HostFailure("the veth pair \(link.name) is missing or down") }
    for network in settings.families {
      guard let address = addresses.first(where: { network.podRange.contains($0) }) else {
        continue
      }
      let missing = try trying(to: "read addresses and routes") { () throws(Errno) in
        try missingItem(for: address, hostSide: hostSide, containerSide: containerSide)
      }
      if let missing { throw HostFailure("\(missing) is missing") }
      let routing = NodeRouting(range: network.podRange, nodeDirectory: directory)
      for table in [routing.table] + (link.ports.isEmpty ? [] : [link.table])
      where try !NFTable(name: table, family: network.family).exists() {
        throw HostFailure("the nftables table \(table) is missing")
      }
    }
  }

  private func missingItem(
    for address: IPAddress, hostSide: NetworkLink, containerSide: NetworkLink
  ) throws(Errno) -> String? {
    var host = try NetlinkSocket(.route)
    var pod = try NetlinkSocket.routes(in: request.namespace)
    let family = address.family
    let assigned = try pod.dump(LinkAddress.list(family)) { try LinkAddress($0) }
    guard assigned.contains(where: { $0.address == address && $0.linkIndex == containerSide.index })
    else {
      return "the address \(address) of the container"
    }
    guard host.route(to: address)?.linkIndex == hostSide.index else {
      return "the host's route to \(address)"
    }
    let routes = try pod.dump(NetworkRoute.list(family)) { try NetworkRoute($0) }
    let hasDefault = routes.contains { $0.prefixLength == 0 }
    return hasDefault || !request.expectsDefaultRoute(family)
      ? nil : "the container's \(family) default route"
  }

  // MARK: - Host state

  private func recordPath(_ link: PodLink) -> String { recordDirectory + "/" + link.name }

  private func records() throws(HostFailure) -> [CNIRecord] {
    let names = try trying(to: "list \(recordDirectory)") { () throws(Errno) in
      try Files.list(recordDirectory)
    }
    return try names.sorted().map { name throws(HostFailure) in
      try SmallFile.read(at: recordDirectory + "/" + name, as: CNIRecord.init(decoding:))
    }.compactMap { $0 }
  }

  private func load(_ script: String) throws(HostFailure) {
    try NFTable(name: filter.table, family: .v4).load(script)
  }

  private static func interface(
    _ name: String, in namespace: String = "/proc/self/ns/net"
  ) throws(HostFailure) -> NetworkLink? {
    try trying(to: "look up the interface \(name) in \(namespace)") { () throws(Errno) in
      var kernel = try NetlinkSocket.routes(in: namespace)
      return try ignoringErrno(.noDevice) { () throws(Errno) in
        try kernel.reply(to: NetworkLink.find(named: name), NetworkLink.init)
      }
    }
  }
}

private func withErrorCode<Value>(
  with code: CNIError.Code, _ body: () throws(HostFailure) -> Value
) throws(CNIError) -> Value {
  do throws(HostFailure) {
    return try body()
  } catch {
    throw CNIError(code, error.message)
  }
}
