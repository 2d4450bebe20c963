import Base
import HTTP
import Linux
import NodeAgentCore
import Transport

/// Serves the files and directory listings below `/var/log`, as the kubelet's `/logs/` does. Use it
/// only on the loop's thread.
final class SystemLogHandler {
  private let server: HTTPServer
  private var downloads: [HTTPStreamID: Download] = [:]

  private final class Download {
    let file: FileDescriptor
    /// The size at the time of the request, so that the response ends even if the file grows.
    let size: UInt64
    var offset: UInt64 = 0

    init(path: String, size: UInt64) throws(Errno) {
      file = try Files.open(path, .read)
      self.size = size
    }
  }

  private static let directory = "/var/log"
  private static let downloadsMax = 64
  private static let chunkBytes: UInt64 = 64 << 10

  init(server: HTTPServer) {
    self.server = server
  }

  /// `segments` are the percent-encoded path segments after `/logs`.
  func handleRequest(_ segments: [String], _ query: URLQuery, on id: HTTPStreamID)
    throws(AgentHTTPError)
  {
    guard query["query"] == nil else {
      throw AgentHTTPError(
        .badRequest, "node log queries are not supported; request a file, such as /logs/syslog\n")
    }
    let names = segments.compactMap {
      PercentEncoding.decoded(Array($0.utf8)[...], plusIsSpace: false)
    }
    let path = names.joined(separator: "/")
    guard names.count == segments.count, !path.utf8.contains(0),
      !path.split(byte: "/").contains("..")
    else { throw AgentHTTPError(.badRequest, "invalid URL path\n") }
    guard downloads.count < Self.downloadsMax else {
      throw AgentHTTPError(.tooManyRequests, "too many log files are being downloaded; try again\n")
    }
    do throws(Errno) { try serveFileOrListing(path, on: id) } catch {
      if error == .notFound || error == .notDirectory {
        throw AgentHTTPError(.notFound, "404 page not found\n")
      }
      throw AgentHTTPError(
        .internalServerError, "cannot read \(Self.directory)/\(path): \(error)\n")
    }
  }

  private func serveFileOrListing(_ path: String, on id: HTTPStreamID) throws(Errno) {
    let root = try Files.open("/", [.read, .directory])
    let logRoot = try Files.resolvePath(Self.directory, in: root, .asRoot)
    let found = try Files.resolvePath("\(Self.directory)/\(path)", in: root, .asRoot)
    // A pod that mounts /var/log can create symbolic links in it, to any file of the host.
    guard
      try (Files.linkTarget(found.procPath) + "/").hasPrefix(
        bytes: Files.linkTarget(logRoot.procPath) + "/")
    else { throw .notFound }
    let status = try found.status()
    if status.kind == .directory {
      let fields: HeaderFields = ["content-type": "text/html; charset=utf-8"]
      return server.respond(
        .ok, fields, body: Bytes(try Self.directoryListingHTML(found.procPath)), on: id)
    }
    guard status.kind == .file else { throw .notFound }
    downloads[id] = try Download(path: found.procPath, size: status.size)
    server.sendHead(.ok, ["content-type": "text/plain; charset=utf-8"], on: id)
    sendAvailableData(id)
  }

  private static func directoryListingHTML(_ directory: String) throws(Errno) -> String {
    var text = "<!doctype html>\n<pre>\n"
    for name in try Files.list(directory).sorted() {
      let slash = Files.exists("\(directory)/\(name)/.") ? "/" : ""
      let escaped = name.unicodeScalars.map {
        "&<>\"'".unicodeScalars.contains($0) ? "&#\($0.value);" : String($0)
      }
      text +=
        "<a href=\"\(PercentEncoding.encoded(name))\(slash)\">\(escaped.joined())\(slash)</a>\n"
    }
    return text + "</pre>\n"
  }

  /// Sends the file as fast as the client reads it.
  func sendAvailableData(_ id: HTTPStreamID) {
    while let download = downloads[id], !server.isCongested(id) {
      do throws(Errno) {
        let count = Int(min(Self.chunkBytes, download.size - download.offset))
        let chunk = try download.file.read(count, at: download.offset)
        download.offset += UInt64(chunk.count)
        if chunk.isEmpty { downloads[id] = nil }
        server.sendBody(chunk, isLast: chunk.isEmpty, on: id)
      } catch {
        downloads[id] = nil
        server.reset(id, .internalError)
      }
    }
  }

  func cancelDownload(_ id: HTTPStreamID) { downloads[id] = nil }
}
