public import Base
import JSON

/// Lists a collection, and then watches it from the list's version, as client-go's reflector does.
///
/// The caller requests `target`, passes in the parts of the response, and then requests `target`
/// again. It relists only if the server no longer has the changes since the last version.
public struct ListWatchStateMachine: Sendable {
  public private(set) var failures = 0
  private let path: String
  /// The resource version from which the watch resumes, or nil if a list is needed.
  private var version: String?
  private var status = 0
  /// The buffered body: a list, an error response, or a partial line of a watch.
  private var unread = ByteBuffer()

  /// The timeout after which the server ends a watch, so that a dead connection is noticed.
  public static let watchSeconds = 120

  /// The path may have a query, such as a label selector.
  public init(path: String) {
    self.path = path
  }

  /// The path and query of the next GET request.
  public var target: String {
    guard let version else { return path }
    return path + (path.contains("?") ? "&" : "?") + "watch=true&allowWatchBookmarks=true"
      + "&timeoutSeconds=\(Self.watchSeconds)&resourceVersion=\(version)"
  }

  private var isWatching: Bool { version != nil && status == 200 }

  public mutating func beginResponse(status: Int) {
    self.status = status
    unread.removeAll()
  }

  /// Handles a part of the body. If this throws, the caller closes the connection and calls
  /// `handleFailure`.
  public mutating func receive(_ bytes: Bytes, into changes: inout [CollectionChange])
    throws(APIFailure)
  {
    var rest = bytes
    while isWatching, let end = rest.firstOffset(where: { $0 == UInt8(ascii: "\n") }) {
      unread.write(rest.prefix(end))
      rest = rest.dropFirst(end + 1)
      if let change = try decodeChange(event: unread.take()) { changes.append(change) }
    }
    unread.write(rest)
  }

  /// Handles the end of the response. If this throws, the caller calls `handleFailure`.
  public mutating func endResponse(into changes: inout [CollectionChange]) throws(APIFailure) {
    if !isWatching {
      let list = try JSONValue(response: unread.take(), status: status)
      guard let items = list["items"], let listed = Self.resourceVersion(of: list) else {
        throw APIFailure(
          "cannot watch \(path): the API server's response is not a list of objects", status: 400)
      }
      version = listed
      changes.append(.listed(items.array ?? []))
    }
    failures = 0
  }

  public mutating func handleFailure(_ failure: APIFailure, into changes: inout [CollectionChange])
  {
    failures += 1
    // Relist if the kind was removed (404), the version was compacted (410), or a restored store
    // has not reached the version (504).
    if [404, 410, 504].contains(failure.status) { version = nil }
    if failure.status != 410 { changes.append(.interrupted(failure)) }
  }

  private mutating func decodeChange(event line: Bytes) throws(APIFailure) -> CollectionChange? {
    let event = try JSONValue(response: line, status: status)
    let object = event["object"] ?? .null
    guard event["type"] != "ERROR" else {
      throw APIFailure(status: Int(object["code"]?.int64 ?? 500), body: Bytes(object.text()))
    }
    failures = 0
    version = Self.resourceVersion(of: object) ?? version
    switch event["type"]?.string {
    case "ADDED", "MODIFIED": return .changed(object)
    case "DELETED": return .removed(object)
    default: return nil
    }
  }

  private static func resourceVersion(of object: JSONValue) -> String? {
    object["metadata"]?["resourceVersion"]?.string
  }
}
