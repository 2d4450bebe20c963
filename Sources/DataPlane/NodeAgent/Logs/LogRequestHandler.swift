import Base
import Cryptography
import EventLoop
import HTTP
import Linux
import NodeAgentCore
import Transport

/// Looks up the log information of a node's pods.
protocol PodLogLocator {
  func logInfo(namespace: String, name: String) -> PodLogInfo?
  func logInfo(uid: String) -> PodLogInfo?
}

/// Handles requests for container logs, and streams new output to clients that follow a log.
///
/// Use it only on the loop's thread.
final class LogRequestHandler {
  private let server: HTTPServer
  private let logger: Logger
  private let podsDirectory: String
  private let locator: any PodLogLocator
  private var watch: DirectoryWatchSource?
  private var streams: [HTTPStreamID: LogStream] = [:]
  /// The streams, by the watch on their log's directory.
  private var streamsByWatch: [DirectoryWatchSource.WatchToken: Set<HTTPStreamID>] = [:]

  init(
    server: HTTPServer, podsDirectory: String, locator: any PodLogLocator, loop: EventLoop,
    logger: Logger
  ) throws(Errno) {
    self.server = server
    self.podsDirectory = podsDirectory
    self.locator = locator
    self.logger = logger
    watch = try DirectoryWatchSource(loop: loop) { [weak self] in self?.handleChanges($0) }
  }

  func close() {
    watch?.close()
    watch = nil
    for stream in streams.values { stream.close() }
    streams = [:]
  }

  // MARK: - Streaming

  /// Call this when a pod's observed state has changed, because containers may have exited.
  func observedStateChanged() {
    for id in streams.keys.sorted(by: Self.isOrderedBefore) { sendAvailableData(id) }
  }

  private func handleChanges(_ changes: [DirectoryWatchSource.Change]) {
    var changedStreams: Set<HTTPStreamID> = []
    for change in changes {
      guard let token = change.directory else {
        changedStreams.formUnion(streams.keys)
        continue
      }
      changedStreams.formUnion(streamsByWatch[token] ?? [])
    }
    for id in changedStreams.sorted(by: Self.isOrderedBefore) { sendAvailableData(id) }
  }

  private static func isOrderedBefore(_ left: HTTPStreamID, _ right: HTTPStreamID) -> Bool {
    (left.connection, left.stream) < (right.connection, right.stream)
  }

  /// Sends the available log data, as fast as the client reads it.
  func sendAvailableData(_ id: HTTPStreamID) {
    guard let stream = streams[id], let sink = stream.sink else { return }
    while !sink.isCongested {
      switch stream.readNext(locator) {
      case .bytes(let bytes): sink.send(bytes)
      case .pending: return
      case .end:
        removeStream(id)
        return sink.end()
      case .failed(let error):
        logger.error("failed to read a container log", ["path": stream.path, "error": error])
        removeStream(id)
        return sink.abort()
      }
    }
  }

  func removeStream(_ id: HTTPStreamID) {
    guard let stream = streams.removeValue(forKey: id) else { return }
    stream.close()
    guard let token = stream.watch else { return }
    streamsByWatch[token]?.remove(id)
    guard streamsByWatch[token]?.isEmpty == true else { return }
    streamsByWatch[token] = nil
    do throws(Errno) { try watch?.removeWatch(token) } catch {
      // The directory was removed with its pod, which also removed the watch.
      logger.debug(
        "the container log directory was removed", ["path": stream.path, "error": error])
    }
  }

  // MARK: - Requests

  func handleLogRequest(
    _ request: HTTPRequest, namespace: String, pod: String, container: String, on id: HTTPStreamID
  ) {
    let options: ContainerLogOptions
    do throws(ContainerLogOptions.InvalidParameterError) {
      options = try ContainerLogOptions(query: request.query.text, now: Machine.wallTime())
    } catch {
      return server.respond(
        .badRequest, text: "invalid value for parameter \(error.parameter)", on: id)
    }
    guard let info = locator.logInfo(namespace: namespace, name: pod) else {
      return server.respond(.notFound, text: "pod \"\(pod)\" does not exist", on: id)
    }
    let attempt: Int
    do throws(PodLogInfo.LookupError) {
      attempt = try info.resolveAttempt(container, previous: options.previous, of: pod)
    } catch {
      switch error {
      case .notFound(let text): return server.respond(.notFound, text: text, on: id)
      case .badRequest(let text): return server.respond(.badRequest, text: text, on: id)
      }
    }
    openLogStream(info, container, attempt, options, on: id)
    guard let stream = streams[id] else { return }
    stream.sink = startResponse(request, on: id)
    if stream.sink == nil { removeStream(id) } else { sendAvailableData(id) }
  }

  /// Returns nil if the client has disconnected.
  private func startResponse(_ request: HTTPRequest, on id: HTTPStreamID) -> (any LogSink)? {
    guard let codec = WebSocketLogCodec(request.fields, sha1: { Digest.hash($0, .sha1) }) else {
      server.sendHead(.ok, ["content-type": "text/plain"], on: id)
      return HTTPLogSink(server: server, id: id)
    }
    let socket = WebSocketLogSink(codec, id: id, handler: self)
    return server.switchProtocols(codec.responseHeaders, on: id, to: socket) ? socket : nil
  }

  private func openLogStream(
    _ info: PodLogInfo, _ container: String, _ attempt: Int, _ options: ContainerLogOptions,
    on id: HTTPStreamID
  ) {
    let path = PodDirectory("\(podsDirectory)/\(info.uid)")
      .logPath(container: container, attempt: attempt)
    do throws(Errno) {
      let stream = try LogStream(
        LogStream.AttemptLog(uid: info.uid, container: container, attempt: attempt, path: path),
        options)
      let directory = Files.directory(of: PodLogFiles.resolveLogPath(path))
      if options.follow, Files.exists(directory) {
        // Watch before the first read, so that no later write is missed.
        stream.watch = try watch?.addWatch(directory, writes: true)
        if let token = stream.watch { streamsByWatch[token, default: []].insert(id) }
      }
      streams[id] = stream
    } catch {
      logger.error("failed to open a container log", ["path": path, "error": error])
      server.respond(.internalServerError, text: "cannot read the container log: \(error)", on: id)
    }
  }
}
