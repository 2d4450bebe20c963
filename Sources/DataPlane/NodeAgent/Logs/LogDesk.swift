import Base
import Cryptography
import EventLoop
import HTTP
import Linux
import NodeAgentCore
import Transport

/// Knows the pods of a node.
protocol LogPlaces {
  func logPlace(namespace: String, name: String) -> PodLogPlace?
  func logPlace(uid: String) -> PodLogPlace?
}

/// Answers requests for the logs of containers, and feeds those who follow one.
///
/// On the loop's thread only.
final class LogDesk {
  private let server: HTTPServer
  private let logger: Logger
  private let podsFolder: String
  private let places: any LogPlaces
  private var watch: DirectoryWatchSource?
  private var streams: [HTTPStreamID: LogStream] = [:]
  /// Streams by the folder that their log is in.
  private var watched: [DirectoryWatchSource.Token: Set<HTTPStreamID>] = [:]

  init(
    server: HTTPServer, podsFolder: String, places: any LogPlaces, loop: EventLoop, logger: Logger
  ) throws(Errno) {
    self.server = server
    self.podsFolder = podsFolder
    self.places = places
    self.logger = logger
    watch = try DirectoryWatchSource(loop: loop) { [weak self] changes in self?.changed(changes) }
  }

  func close() {
    watch?.close()
    watch = nil
    for stream in streams.values { stream.close() }
    streams = [:]
  }

  // MARK: - Followers

  /// Somebody's record changed: containers may have ended.
  func recordsChanged() {
    for id in streams.keys.sorted(by: Self.order) { pump(id) }
  }

  private func changed(_ changes: [DirectoryWatchSource.Change]) {
    var touched: Set<HTTPStreamID> = []
    for change in changes {
      guard let token = change.folder else {
        touched.formUnion(streams.keys)
        continue
      }
      touched.formUnion(watched[token] ?? [])
    }
    for id in touched.sorted(by: Self.order) { pump(id) }
  }

  private static func order(_ left: HTTPStreamID, _ right: HTTPStreamID) -> Bool {
    (left.connection, left.stream) < (right.connection, right.stream)
  }

  /// Sends the available log data, as fast as the client reads it.
  func pump(_ id: HTTPStreamID) {
    guard let stream = streams[id], let outlet = stream.outlet else { return }
    while !outlet.isCongested {
      switch stream.next(places) {
      case .bytes(let bytes): outlet.send(bytes)
      case .nothing: return
      case .end:
        forget(id)
        return outlet.end()
      case .failed(let error):
        logger.error("failed to read a container log", ["path": stream.path, "error": error])
        forget(id)
        return outlet.abort()
      }
    }
  }

  func forget(_ id: HTTPStreamID) {
    guard let stream = streams.removeValue(forKey: id) else { return }
    stream.close()
    guard let token = stream.watch else { return }
    watched[token]?.remove(id)
    guard watched[token]?.isEmpty == true else { return }
    watched[token] = nil
    do throws(Errno) {
      try watch?.remove(token)
    } catch {
      // The folder went with its pod, and the watch with it.
      logger.debug(
        "the container log directory was removed", ["path": stream.path, "error": error])
    }
  }

  // MARK: - Requests

  func begin(
    _ request: HTTPRequest, namespace: String, pod: String, container: String, on id: HTTPStreamID
  ) {
    let options: LogOptions
    do throws(LogOptions.Invalid) {
      options = try LogOptions(query: request.query.text, now: Machine.wallTime())
    } catch {
      return server.respond(
        .badRequest, text: "invalid value for parameter \(error.parameter)", on: id)
    }
    guard let place = places.logPlace(namespace: namespace, name: pod) else {
      return server.respond(.notFound, text: "pod \"\(pod)\" does not exist", on: id)
    }
    let attempt: Int
    do throws(PodLogPlace.Refusal) {
      attempt = try place.attempt(container, previous: options.previous, of: pod)
    } catch {
      switch error {
      case .notFound(let text): return server.respond(.notFound, text: text, on: id)
      case .badRequest(let text): return server.respond(.badRequest, text: text, on: id)
      }
    }
    open(place, container, attempt, options, on: id)
    guard let stream = streams[id] else { return }
    stream.outlet = answer(request, on: id)
    if stream.outlet == nil { forget(id) } else { pump(id) }
  }

  /// Sends the answer's head; returns nil where the client is gone.
  private func answer(_ request: HTTPRequest, on id: HTTPStreamID) -> (any LogOutlet)? {
    guard let wire = LogWire(request.fields, sha1: { Digest.hash($0, .sha1) }) else {
      server.sendHead(.ok, ["content-type": "text/plain"], on: id)
      return LogBody(server: server, id: id)
    }
    let socket = LogSocket(wire, id: id, desk: self)
    return server.switchProtocols(wire.answer, on: id, to: socket) ? socket : nil
  }

  private func open(
    _ place: PodLogPlace, _ container: String, _ attempt: Int, _ options: LogOptions,
    on id: HTTPStreamID
  ) {
    let path = PodDirectory("\(podsFolder)/\(place.uid)")
      .logPath(container: container, attempt: attempt)
    do throws(Errno) {
      let stream = try LogStream(
        LogStream.Source(uid: place.uid, container: container, attempt: attempt, path: path),
        options)
      let directory = Files.folder(of: PodLogs.resolve(path))
      if options.follow, Files.exists(directory) {
        // Watch before the first read, so that no later write is missed.
        stream.watch = try watch?.add(directory, writes: true)
        if let token = stream.watch { watched[token, default: []].insert(id) }
      }
      streams[id] = stream
    } catch {
      logger.error("failed to open a container log", ["path": path, "error": error])
      server.respond(.internalServerError, text: "cannot read the container log: \(error)", on: id)
    }
  }
}
