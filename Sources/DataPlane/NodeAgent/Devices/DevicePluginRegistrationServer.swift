import Base
import EventLoop
import HTTP
import Linux
import NodeAgentCore
import Transport

/// The gRPC server at `device-plugins/kubelet.sock`, with which device plugins register. Use it
/// only on the loop's thread.
final class DevicePluginRegistrationServer: HTTPServerDelegate {
  private let directory: String
  private let plugins: DevicePlugins
  private let workers: WorkerPool
  private let loop: EventLoop
  private let logger: Logger
  private var server: HTTPServer?

  init(
    _ kubelet: KubeletDirectory, plugins: DevicePlugins, workers: WorkerPool, loop: EventLoop,
    logger: Logger
  ) throws(Errno) {
    directory = kubelet.translateToHostPath(KubeletPath.devicePlugins)
    (self.plugins, self.workers, self.loop, self.logger) = (plugins, workers, loop, logger)
    // Remove the old sockets. Plugins register again when their own socket is removed, or when
    // `kubelet.sock` is created.
    for path in try Files.list(directory).map({ "\(directory)/\($0)" }) {
      try ignoringErrno(.notFound) { () throws(Errno) in
        if try Files.status(path, followLinks: false).kind == .socket { try Files.remove(path) }
      }
    }
    let server = HTTPServer(loop: loop, delegate: self, logger: logger)
    try server.accept(
      from: Socket.listen(atPath: directory + "/kubelet.sock"), at: .anyV4,
      settings: ChannelSettings())
    self.server = server
  }

  func close() { server.take()?.close() }

  func callOpened(_ call: GRPCRequest, on stream: HTTPStreamID, from peer: HTTPPeer)
    -> CallAdmission
  {
    call.path == Bytes("/" + DevicePlugin.registerMethod)
      ? .accept(tag: 0) : .reject(GRPCStatus(.unimplemented))
  }

  func callReceived(_ message: Bytes, on stream: HTTPStreamID, tag: UInt32) {
    loop.runInBackground(to: workers) { [plugins, directory] in
      Result { () throws(HostOperationError) in
        let (resource, endpoint) = try DevicePlugin.parseRegistration(
          PluginMessage(decoding: message))
        try plugins.connect(resource: resource, socket: "\(directory)/\(endpoint)")
      }
    } completion: { [self] result in
      guard case .failure(let failure) = result else {
        server?.sendUnaryResponse(Bytes(), on: stream)
        return
      }
      logger.warn("failed to register a device plugin", ["error": failure.message])
      server?.sendStatus(GRPCStatus(.failedPrecondition, failure.message), on: stream)
    }
  }

  func callHalfClosed(on stream: HTTPStreamID, tag: UInt32) {}
  func callClosed(on stream: HTTPStreamID, tag: UInt32) {}
  func callWritable(on stream: HTTPStreamID, tag: UInt32) {}
  func requestClosed(on stream: HTTPStreamID) {}

  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    server?.respond(.notFound, on: stream)
  }
}
