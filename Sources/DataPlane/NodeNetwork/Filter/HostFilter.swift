public import Base
public import Linux
import Netlink
public import NodeNetworkCore

/// IP forwarding and the table of `HostFilterRules`, for one IP family in the calling thread's
/// network namespace.
///
/// The proxy, the node agents and the bridge share both, and each can run without the others. So
/// each stores its request in a directory, from which any of them can write the complete table. The
/// directory is in /run, because a reboot also resets the kernel's state.
///
///     NAME.json    a `HostFilterRequest`
///     forwarding   exists if Keelson enabled forwarding; lists the interfaces that had it before
///
/// The table is written before forwarding is enabled, and removed after it is disabled.
public struct HostFilter {
  private let family: IPFamily
  private let directory: String

  private static let requestSuffix = ".json"

  public init(_ family: IPFamily) throws(Errno) {
    self.family = family
    directory = "/run/keelson-filter-\(try NetworkNamespaceID.current())-\(family)"
  }

  private var forwardingRecord: String { directory + "/forwarding" }

  /// Adds or replaces a request. Returns whether forwarding had to be enabled.
  @discardableResult
  public func add(_ request: HostFilterRequest, named name: String, needsForwarding: Bool)
    throws(Errno) -> Bool
  {
    let lock = try lockDirectory()
    defer { extendLifetime(lock) }
    let (path, contents) = (requestPath(name), request.encoded)
    if (try? Files.read(path)) != contents { try Files.replace(path, with: contents) }
    let isForwarding = try IPSysctls.isForwarding(family)
    let enablesForwarding = needsForwarding && !isForwarding
    if enablesForwarding {
      let names = try IPSysctls.forwardingLinks(family)
      try Files.replace(forwardingRecord, with: Bytes(names.joined(separator: "\n")))
    }
    try writeTable(readRequests())
    if enablesForwarding { try IPSysctls.enableForwarding(family) }
    return enablesForwarding
  }

  /// Reverts other programs' changes to the table, and adapts it to the host's current bridges.
  public func restore() throws(Errno) {
    guard Files.exists(directory) else { return }
    let lock = try lockDirectory()
    defer { extendLifetime(lock) }
    try applyRequests()
  }

  /// Removes a request, if it exists. The last removal undoes all changes to the host.
  public func remove(named name: String) throws(Errno) {
    guard Files.exists(directory) else { return }
    let lock = try lockDirectory()
    defer { extendLifetime(lock) }
    try Files.removeTree(requestPath(name))
    try applyRequests()
  }

  private func requestPath(_ name: String) -> String { directory + "/" + name + Self.requestSuffix }

  private func lockDirectory() throws(Errno) -> FileDescriptor {
    while true {
      try Files.makeDirectories(directory)
      do throws(Errno) {
        let lock = try Files.open(directory, [.read, .directory])
        try lock.lock()
        // The previous holder of the lock may have removed the directory.
        if try lock.status().inode == Files.status(directory).inode { return lock }
      } catch {
        guard error == .notFound else { throw error }
      }
    }
  }

  private func applyRequests() throws(Errno) {
    let requests = try readRequests()
    guard requests.isEmpty else { return try writeTable(requests) }
    if let links = try readForwardingRecord() {
      // Another program's containers or virtual machines have come to depend on forwarding.
      guard try guestBridges().isEmpty else { return try writeTable([]) }
      try IPSysctls.disableForwarding(family, except: links)
    }
    var writer = try NFTableWriter(table: HostFilterRules.tableName, family: family)
    try writer.removeTable()
    try Files.removeTree(directory)
  }

  private func writeTable(_ requests: [HostFilterRequest]) throws(Errno) {
    var interfaces = try readForwardingRecord()
    if interfaces != nil { interfaces?.append(contentsOf: try guestBridges()) }
    let rules = HostFilterRules(requests, family: family, forwardedInterfaces: interfaces)
    var writer = try NFTableWriter(table: HostFilterRules.tableName, family: family)
    _ = try writer.synchronize(rules.layout, elements: rules.elements)
  }

  private func readRequests() throws(Errno) -> [HostFilterRequest] {
    var requests: [HostFilterRequest] = []
    for name in try Files.list(directory) where name.hasSuffix(bytes: Self.requestSuffix) {
      let contents = try Files.read(directory + "/" + name)
      requests.append(HostFilterRequest(decoding: contents, family: family))
    }
    return requests
  }

  private func readForwardingRecord() throws(Errno) -> [String]? {
    guard Files.exists(forwardingRecord) else { return nil }
    return try Files.read(forwardingRecord).text.split(byte: "\n").filter { !$0.isEmpty }
      .map(String.init)
  }

  /// Returns the bridges of other programs' containers and virtual machines that use the family.
  private func guestBridges() throws(Errno) -> [String] {
    let names = try IPSysctls.links(family).filter(HostFilterRules.isGuestBridge)
    guard !names.isEmpty else { return [] }
    var kernel = try NetlinkSocket(.route)
    let indexes = Set(try kernel.addresses(family).filter(\.isGlobal).map(\.linkIndex))
    var bridges: [String] = []
    for name in names {
      if let link = try kernel.link(named: name), indexes.contains(link.index) {
        bridges.append(name)
      }
    }
    return bridges
  }
}
