import Base
import EventLoop
import HTTP
import Linux
import NodeAgentCore
import Transport

/// Serves `POST /volumes/<name>`, one request at a time. The response is a tar archive of a
/// `VolumeSnapshot`, and its `keelson-volumes` header lists the volumes in the archive. Use it only
/// on the loop's thread.
final class VolumeDownloadHandler {
  private let server: HTTPServer
  private let loop: EventLoop
  private let logger: Logger
  private let snapshot: VolumeSnapshot
  /// One thread, so that the operations of a download run in order.
  private let worker: WorkerPool
  private var download: Download?

  private final class Download {
    let id: HTTPStreamID
    /// Nil while the volumes are being copied.
    var stream: VolumeSnapshot.ArchiveStream?
    var isWorking = true
    var isCanceled = false
    var stallTimer: LoopTimer?

    init(_ id: HTTPStreamID) { self.id = id }
  }

  /// The time after which a stalled download is aborted, so that a client that has lost power does
  /// not block later backups.
  private static let stallTimeout = Duration.seconds(120)

  init(server: HTTPServer, node: NodeDirectory, loop: EventLoop, logger: Logger) throws(Errno) {
    self.server = server
    self.loop = loop
    self.logger = logger
    snapshot = VolumeSnapshot(node: node)
    worker = try WorkerPool(threads: 1)
    if snapshot.exists {
      runCleanupOnWorker { snapshot throws(HostOperationError) in
        try snapshot.cleanUpInterruptedBackup()
      }
    }
  }

  func startDownload(_ name: String, on id: HTTPStreamID) throws(AgentHTTPError) {
    guard download == nil else {
      throw AgentHTTPError(.tooManyRequests, "another backup is copying this node's volumes\n")
    }
    let download = Download(id)
    self.download = download
    loop.runInBackground(to: worker) { [snapshot] in
      Result { () throws(HostOperationError) in try snapshot.create(of: name) }
    } completion: { [self] result in
      download.isWorking = false
      switch result {
      case .success(let stream):
        download.stream = stream
        let names = Bytes(stream.volumes.joined(separator: ","))
        server.sendHead(
          .ok, ["content-type": "application/x-tar", "keelson-volumes": names], on: id)
        sendAvailableData(id)
      case .failure(let error):
        self.download = nil
        runCleanupOnWorker { snapshot throws(HostOperationError) in try snapshot.removeCopies() }
        server.respond(.internalServerError, text: error.message, on: id)
      }
    }
  }

  /// Sends the archive as fast as the client reads it.
  func sendAvailableData(_ id: HTTPStreamID) {
    guard let download, download.id == id, !download.isWorking, let stream = download.stream else {
      return
    }
    if let timer = download.stallTimer.take() { loop.cancel(timer) }
    if download.isCanceled { return abortDownload(stream, on: id) }
    if server.isCongested(id) {
      download.stallTimer = loop.schedule(after: Self.stallTimeout) { [self] in cancelDownload(id) }
      return
    }
    download.isWorking = true
    loop.runInBackground(to: worker) { [snapshot] in
      Result { () throws(HostOperationError) -> Bytes in
        let part = try snapshot.readNextChunk(stream)
        if part.isEmpty { try snapshot.closeArchiveStream(stream, wasRead: true) }
        return part
      }
    } completion: { [self] result in
      download.isWorking = false
      switch result {
      case .success(let part):
        if part.isEmpty { self.download = nil }
        server.sendBody(part, isLast: part.isEmpty, on: id)
        sendAvailableData(id)
      case .failure(let error):
        logger.error("failed to send a copy of volumes", ["error": error.message])
        self.download = nil
        server.reset(id, .internalError)
      }
    }
  }

  func cancelDownload(_ id: HTTPStreamID) {
    guard download?.id == id else { return }
    download?.isCanceled = true
    sendAvailableData(id)
  }

  private func abortDownload(_ stream: VolumeSnapshot.ArchiveStream, on id: HTTPStreamID) {
    download = nil
    runCleanupOnWorker { snapshot throws(HostOperationError) in
      try snapshot.closeArchiveStream(stream, wasRead: false)
    }
    server.reset(id, .internalError)
  }

  private func runCleanupOnWorker(
    _ body: @escaping @Sendable (VolumeSnapshot) throws(HostOperationError) -> Void
  ) {
    worker.run { [snapshot, logger] in
      do throws(HostOperationError) {
        try body(snapshot)
      } catch {
        logger.warn("failed to clean up after a backup of volumes", ["error": error.message])
      }
    }
  }
}
