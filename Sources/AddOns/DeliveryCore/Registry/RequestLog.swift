public import Base
public import ImageStoreCore
import JSON

/// Follows the log of one docker-registry, to know what its clients are doing.
///
/// A server that checks passwords logs each request before it looks at the storage. So once it is
/// paused and its log is read, nothing that it has told or is about to tell a client is unknown.
public struct RequestLog: Sendable {
  private var unfinishedLine: [UInt8] = []
  private var open: [String: Request] = [:]
  /// This turns false once a request succeeds whose beginning was not logged.
  public private(set) var isComplete = true

  public enum Effect: Hashable, Sendable {
    /// A client has asked for this blob or manifest, or has brought it.
    case markUsed(ContentDigest)
    /// This belongs in the pod's own log.
    case log(String)
  }

  private struct Request: Sendable {
    let method: String
    let target: String
    let seenAt: Instant

    var path: Substring { target.prefix { $0 != "?" } }
    var reads: Bool { method == "GET" || method == "HEAD" }
    var changesManifest: Bool {
      !reads && path.split(byte: "/").dropLast().last == "manifests"
    }

    /// A digest ends the path, or is the value of `digest` or `mount`. Its colon may be escaped.
    var digests: [ContentDigest] {
      guard method != "DELETE" else { return [] }
      return target.split(whereSeparator: "/?&=".contains).filter { $0.hasPrefix("sha256") }
        .compactMap { ContentDigest("sha256:" + $0.suffix(64)) }
    }
  }

  /// A request whose end was never logged is forgotten after this time.
  private static let requestTimeMax = Duration.seconds(24 * 3600)

  public init() {}

  /// The log does not say which blobs a manifest names, so none may be removed while this holds.
  public var isChangingManifest: Bool { open.values.contains(where: \.changesManifest) }

  /// The requests under way name these digests.
  public var digestsInUse: Set<ContentDigest> { Set(open.values.flatMap(\.digests)) }

  /// Takes the next bytes of the log, which may end anywhere.
  public mutating func receive(_ bytes: Bytes, at now: Instant, into effects: inout [Effect]) {
    open = open.filter { now - $0.value.seenAt < Self.requestTimeMax }
    let parts = bytes.array.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    for part in parts.dropLast() {
      let line = Bytes(unfinishedLine + part)
      unfinishedLine = []
      do {
        handle(try JSONValue(parsing: line), at: now, into: &effects)
      } catch {
        effects.append(.log(line.text))
      }
    }
    unfinishedLine += parts.last ?? []
  }

  private mutating func handle(_ entry: JSONValue, at now: Instant, into effects: inout [Effect]) {
    let message = entry["msg"]?.string ?? ""
    guard let id = entry["http.request.id"]?.string,
      let method = entry["http.request.method"]?.string,
      let target = entry["http.request.uri"]?.string
    else { return effects.append(.log(message)) }
    let request = Request(method: method, target: target, seenAt: now)
    if message == "authorized request" {
      open[id] = request
    } else if message.hasPrefix("response completed") || message.hasPrefix("client disconnected") {
      let status = entry["http.response.status"]?.int64 ?? 0
      if open.removeValue(forKey: id) == nil, (200..<300).contains(status) { isComplete = false }
      if request.changesManifest || status >= 500 {
        let detail = entry["err.detail"]?.string.map { " " + $0 } ?? ""
        effects.append(.log("\(method) \(request.path): \(status)\(detail)"))
      }
    } else {
      return
    }
    effects += request.digests.map(Effect.markUsed)
  }
}
