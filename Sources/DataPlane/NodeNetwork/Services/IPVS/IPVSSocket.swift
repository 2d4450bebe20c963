import Base
import Linux
import Netlink

/// Reads and writes the IPVS table of this network namespace.
struct IPVSSocket: ~Copyable {
  private let family: IPVSRequestBuilder
  private var socket: NetlinkSocket

  /// The maximum batch size. The socket buffer must be able to hold an error for every command.
  private static let batchCommandsMax = 128

  /// Loads the IPVS module. Throws `Errno.notFound` if the kernel does not have IPVS.
  init() throws(Errno) {
    var socket = try NetlinkSocket(.generic)
    family = try socket.reply(to: IPVSRequestBuilder.find, IPVSRequestBuilder.init)
    self.socket = socket
  }

  mutating func listServices(_ ipFamily: IPFamily) throws(Errno) -> [IPVSService] {
    try socket.dump(family.listServices, IPVSService.init).filter {
      $0.key.endpoint.address.family == ipFamily
    }
  }

  func allDestinations() throws -> [IPVSService.Key: [IPVSDestination]] {
    try IPVSProcFileParser.destinations(in: Files.read(IPVSProcFileParser.path))
  }

  mutating func destinations(
    of services: [IPVSService.Key]
  ) throws(Errno) -> [IPVSService.Key: [IPVSDestination]] {
    var found: [IPVSService.Key: [IPVSDestination]] = [:]
    for key in services {
      found[key] = try socket.dump(family.listDestinationsRequest(of: key), IPVSDestination.init)
    }
    return found
  }

  /// Runs all commands and throws the first error, so that a bad entry does not block the others.
  mutating func perform(_ commands: [IPVSCommand]) throws(Errno) {
    var failure: Errno?
    for start in stride(from: 0, to: commands.count, by: Self.batchCommandsMax) {
      do {
        try socket.sendBatch(family.encodeBatch(commands[start...].prefix(Self.batchCommandsMax)))
      } catch {
        failure = failure ?? error
      }
    }
    if let failure { throw failure }
  }
}
