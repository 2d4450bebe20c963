public import Base
public import ImageStoreCore
import JSON

/// Parses the log of one docker-registry to track its clients' requests.
///
/// With authentication enabled, docker-registry logs each request before it accesses the storage.
/// While the process is paused, its log therefore shows every request that has started.
public struct RegistryLogParser: Sendable {
  private var unfinishedLine: [UInt8] = []
  private var open: [String: Request] = [:]
  /// Whether the log has shown the start of every request. It becomes false if a request succeeds
  /// whose start was not logged.
  public private(set) var isComplete = true

  public enum Effect: Hashable, Sendable {
    /// A client requested or uploaded this blob or manifest.
    case markUsed(ContentDigest)
    case log(String)
  }

  private struct Request: Sendable {
    let method: String
    let target: String
    let seenAt: Instant

    var path: Substring { target.prefix { $0 != "?" } }
    var reads: Bool { method == "GET" || method == "HEAD" }
    var changesManifest: Bool { !reads && path.split(byte: "/").dropLast().last == "manifests" }

    /// The digests that the request refers to, at the end of its path or in the parameter `digest`
    /// or `mount`. Their colons may be percent-encoded.
    var digests: [ContentDigest] {
      guard method != "DELETE" else { return [] }
      return target.split(whereSeparator: "/?&=".contains).filter { $0.hasPrefix("sha256") }
        .compactMap { ContentDigest("sha256:" + $0.suffix(64)) }
    }
  }

  /// A request whose end was never logged is forgotten after this time.
  private static let requestTimeMax = Duration.seconds(24 * 3600)

  public init() {}

  /// Whether a request is changing a manifest. No blob may be removed in that case, because the log
  /// does not show which blobs the manifest references.
  public var isChangingManifest: Bool { open.values.contains(where: \.changesManifest) }

  public var digestsInUse: Set<ContentDigest> { Set(open.values.flatMap(\.digests)) }

  /// Processes the next bytes of the log, which may end in the middle of a line.
  public mutating func receive(_ bytes: Bytes, at now: Instant, into effects: inout [Effect]) {
    open = open.filter { now - $0.value.seenAt < Self.requestTimeMax }
    let parts = bytes.array.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    for part in parts.dropLast() {
      let line = Bytes(unfinishedLine + part)
      unfinishedLine = []
      do { handle(try JSONValue(parsing: line), at: now, into: &effects) } catch {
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
