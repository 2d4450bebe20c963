import Base
import ClusterCore
import CommandKit
import EventLoop
import KubeClient
import Linux

extension FlagSet {
  mutating func declareAddOnServerFlags() {
    declareAddOnProcessFlags()
    declare("listen", .repeated, help: "IP:PORT on which to serve HTTPS; can be repeated")
    declare(
      "cert-dir", .text, help: "directory that contains the TLS files serving.crt and serving.key")
  }
}

extension FlagValues {
  func makeAddOnServer(
    serving service: any AddOnService, client: APIClient, loop: EventLoop, logger: Logger
  )
    throws -> AddOnServer
  {
    let addresses = try repeatedValues("listen").map { text in
      guard let address = SocketAddress(flag: text) else {
        throw InvalidFlagError(
          "--listen \(text): expected an IP address and a port, such as 127.0.0.1:8443")
      }
      return address
    }
    guard !addresses.isEmpty, isGiven("cert-dir") else {
      throw InvalidFlagError(
        "--listen and --cert-dir are required; this server is normally started by "
          + "'keelson addon enable', which sets both flags")
    }
    return try AddOnServer(
      to: service, at: addresses, certificateDirectory: text("cert-dir"), client: client,
      loop: loop, logger: logger)
  }
}
