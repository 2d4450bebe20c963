import Base
import Cryptography
import EventLoop
import Linux
import StoreServerCore
import Transport

/// Opens the sockets of a member's listen URLs, and removes its Unix socket files at the end.
final class MemberListeners {
  private let configuration: StoreConfiguration
  /// The inodes of the socket files that this process has created, by path.
  private var socketFiles: [String: UInt64] = [:]

  /// Every client of `--listen-node-urls` has this certificate role, or the lesser role `dns`.
  private static let nodeRole = "node"

  init(_ configuration: StoreConfiguration) {
    self.configuration = configuration
  }

  func open(for clients: ClientPort, _ workers: WorkerPool) throws(StartError) {
    let plain = ChannelSettings()
    let secure = try channelSettings(of: configuration.clientTLS, workers)
    var forNodes = try channelSettings(of: configuration.nodeTLS, workers)
    forNodes.peerOrganizations = [Self.nodeRole]
    let ports =
      configuration.listenClientURLs.map { ($0, $0.isSecure ? secure : plain) }
      + configuration.listenNodeURLs.map { ($0, forNodes) }
    for (url, settings) in ports {
      let (address, families) = try listenAddress(of: url)
      do {
        try clients.listen(
          on: openListeningSocket(url, address, families), at: address.host, settings: settings)
      } catch {
        throw .cannotListen(url.text, error)
      }
    }
    for url in configuration.listenMetricsURLs {
      let (address, families) = try listenAddress(of: url)
      do {
        try clients.listenForMetrics(
          on: openListeningSocket(url, address, families), at: address.host,
          settings: url.isSecure ? secure : plain)
      } catch {
        throw .cannotListen(url.text, error)
      }
    }
  }

  func open(for peers: PeerTransport) throws(StartError) {
    for url in configuration.listenPeerURLs {
      let (address, families) = try listenAddress(of: url)
      do { try peers.accept(from: openListeningSocket(url, address, families), at: url) } catch {
        throw .cannotListen(url.text, error)
      }
    }
  }

  /// Removes the socket files that this process created, unless another process has replaced them.
  func removeSocketFiles() {
    for (path, inode) in socketFiles where (try? Files.status(path).inode) == inode {
      // If this fails, the next start replaces the file.
      try? Files.remove(path)
    }
  }

  private func openListeningSocket(
    _ url: MemberURL, _ address: SocketAddress, _ families: ListeningFamilies
  ) throws(Errno) -> Socket {
    guard let path = url.socketPath else { return try .listen(on: address, families: families) }
    if Files.exists(path) {
      guard try Files.status(path).kind == .socket else { throw .exists }
      guard try Self.isStaleSocketFile(path) else { throw .addressInUse }
    }
    let socket = try Socket.listen(atPath: path)
    socketFiles[path] = try Files.status(path).inode
    return socket
  }

  private static func isStaleSocketFile(_ path: String) throws(Errno) -> Bool {
    do throws(Errno) {
      _ = try Socket.connect(toPath: path)
      return false
    } catch {
      guard error == .connectionRefused || error == .wouldBlock else { throw error }
      return error == .connectionRefused
    }
  }

  private func channelSettings(
    of files: StoreConfiguration.TLSFiles?, _ workers: WorkerPool
  ) throws(StartError) -> ChannelSettings {
    guard let files else { return ChannelSettings(workers: workers) }
    let server = TLSSettings.server(files.credentials, trustedFile: files.trustedCAs)
    do {
      return ChannelSettings(
        tls: try TLSContext(server.restricted(by: files.policy)), workers: workers)
    } catch {
      throw .tls(error)
    }
  }

  /// Returns the address to listen on for a URL, and the address families that no other listen URL
  /// already uses.
  private func listenAddress(of url: MemberURL) throws(StartError) -> (
    SocketAddress, ListeningFamilies
  ) {
    guard let address = try? url.resolve() else { throw .noAddress(url.text) }
    let all = [
      configuration.listenClientURLs, configuration.listenMetricsURLs,
      configuration.listenPeerURLs, configuration.listenNodeURLs,
    ]
    let others = all.joined().compactMap { try? $0.resolve() }
    return (address, address.listeningFamilies(beside: others))
  }
}
