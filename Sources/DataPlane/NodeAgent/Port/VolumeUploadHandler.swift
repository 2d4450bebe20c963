import Base
import EventLoop
import HTTP
import JSON
import Linux
import NodeAgentCore
import Transport

/// Serves the requests that replace the data of a volume. Use it only on the loop's thread.
///
///     POST /volumes/<name>/upload?id&offset                 stores a part of a tar archive
///     POST /volumes/<name>/install?id&size&source&capacity  creates the volume from the archive
///     POST /volumes/<name>/discard                          moves the volume's data aside
///     POST /volumes/<name>/inspect                          describes the volume, if it exists
///
/// `install` also accepts `unlimitedReason`. A volume description contains that and `path`.
final class VolumeUploadHandler {
  private let server: HTTPServer
  private let node: NodeDirectory
  private let loop: EventLoop
  private let logger: Logger
  /// One thread, so that requests and the removal of expired archives run in order.
  private var worker: WorkerPool?
  private var expiry: LoopTimer?
  private var activeRequests = 0

  private typealias Operation = @Sendable () throws(HostOperationError) -> JSONValue

  /// The archives are removed after this time without a request. Pods may take long to stop.
  private static let retention = Duration.seconds(3600)

  init(server: HTTPServer, node: NodeDirectory, loop: EventLoop, logger: Logger) {
    (self.server, self.node, self.loop, self.logger) = (server, node, loop, logger)
    if Files.exists(node.uploadsPath) { removeArchives() }
  }

  func handleRequest(_ action: String, volume: String, _ request: HTTPRequest, on id: HTTPStreamID)
    throws(AgentHTTPError)
  {
    guard Self.isSafeName(volume), let query = URLQuery(request.query.array[...]),
      let operation = makeOperation(action, volume: volume, query, body: request.body)
    else { throw AgentHTTPError(.badRequest, "invalid volume request") }
    guard let worker = ensureWorker() else {
      throw AgentHTTPError(.internalServerError, "cannot start a thread")
    }
    if let timer = expiry.take() { loop.cancel(timer) }
    activeRequests += 1
    loop.runInBackground(to: worker) {
      Result(catching: operation)
    } completion: { [self] result in
      activeRequests -= 1
      if activeRequests == 0 {
        expiry = loop.schedule(after: Self.retention) { [weak self] in self?.removeArchives() }
      }
      switch result {
      case .success(let json): server.respond(json: json, on: id)
      case .failure(let error): server.respond(.internalServerError, text: error.message, on: id)
      }
    }
  }

  private func makeOperation(_ action: String, volume: String, _ query: URLQuery, body: Bytes)
    -> Operation?
  {
    let node = node
    if action == "discard" {
      return { () throws(HostOperationError) in
        try LocalVolume(volume, of: node).moveToDeletedVolumes()
        return [:]
      }
    }
    if action == "inspect" {
      return { () throws(HostOperationError) in
        try node.existingVolume(volume).map(Self.responseJSON) ?? [:]
      }
    }
    guard let upload = query["id"], Self.isSafeName(upload) else { return nil }
    let archive = "\(node.resolved.uploadsPath)/\(volume).\(upload).tar"
    if action == "upload", let offset = query["offset"].flatMap({ UInt64($0) }) {
      return { () throws(HostOperationError) in
        try Self.write(body, to: archive, at: offset)
        return [:]
      }
    }
    guard action == "install", let source = query["source"], Self.isSafeName(source),
      let size = query["size"].flatMap({ UInt64($0) }), size < 1 << 60,
      let capacity = query["capacity"].flatMap({ Int64($0) }), capacity > 0
    else { return nil }
    let reason = query["unlimitedReason"]
    return { () throws(HostOperationError) in
      // If this fails, the file is removed when it expires.
      defer { try? Files.remove(archive) }
      guard (try? Files.status(archive).size) == size else {
        throw HostOperationError("the uploaded archive is incomplete")
      }
      try mapErrnoToHostFailure(to: "extract \(archive)") { () throws(Errno) in
        try Files.requireSpace(size, for: archive)
      }
      let data = try node.restoreVolume(
        volume, bytes: capacity, unlimitedReason: reason, from: archive, source: source,
        replaces: true)
      return Self.responseJSON(data)
    }
  }

  private static func responseJSON(_ data: NodeDirectory.RestoredVolume) -> JSONValue {
    [
      "path": .string(data.path),
      "unlimitedReason": data.unlimitedReason.map(JSONValue.string) ?? .null,
    ]
  }

  /// A part can be sent again, but must not leave a gap.
  private static func write(_ part: Bytes, to archive: String, at offset: UInt64)
    throws(HostOperationError)
  {
    try mapErrnoToHostFailure(to: "write \(archive)") { () throws(Errno) in
      try Files.makeDirectories(Files.directory(of: archive))
      let file = try Files.open(archive, [.write, .create])
      do throws(Errno) {
        guard try file.status().size >= offset else { throw .notFound }
        try Files.requireSpace(UInt64(part.count), for: archive)
        try file.write(part, at: offset)
      } catch {
        try Files.remove(archive)
        throw error
      }
    }
  }

  private func ensureWorker() -> WorkerPool? {
    worker = worker ?? (try? WorkerPool(threads: 1))
    return worker
  }

  private func removeArchives() {
    expiry = nil
    ensureWorker()?.run { [path = node.uploadsPath, logger] in
      do throws(Errno) {
        try Files.removeTree(path)
      } catch {
        logger.warn("failed to remove uploaded volumes", ["path": path, "error": "\(error)"])
      }
    }
  }

  /// Whether the text is safe as a file name and as an argument.
  private static func isSafeName(_ text: String) -> Bool {
    text.utf8.first?.isLowerOrDigit == true
      && text.utf8.allSatisfy { $0.isLowerOrDigit || ".-".utf8.contains($0) }
  }
}
