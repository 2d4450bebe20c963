import Base
import CommandKit
import EtcdAPI
import ImageStore
import ImageStoreCore
import StoreClient
import StoreCommands

/// Names that only the cluster knows: those of objects, keys and images.
struct ClusterCompletions: Sendable {
  private let source: Source
  /// This part of the word stands before the name, such as `pod/`.
  private let wordPrefix: String
  private let typed: String
  /// The line's own flags say which cluster is meant.
  private let flags: [String: String]

  enum Source: Sendable {
    /// The names are the rest of the store's keys behind this prefix, up to the next slash.
    case keys(below: String)
    case images
  }

  /// Nobody reads a longer list. A further letter brings the next ones.
  private static let namesMax = 500

  init(_ source: Source, wordPrefix: String = "", typed: String, _ arguments: PartialArguments) {
    self.source = source
    self.wordPrefix = wordPrefix
    self.typed = typed
    flags = arguments.values
  }

  /// Returns the whole words. A cluster that does not answer within a second has none.
  func read() -> [String] {
    do {
      switch source {
      case .images: return try images().filter { $0.hasPrefix(typed) }
      case .keys(let prefix):
        let declared = ObjectCommand.flags("get", operands: "")
        return try ObjectCommand.connected(declared, connection, isQuiet: true) { _, access, _ in
          try await names(below: Bytes(prefix), access.client)
        }
      }
    } catch {
      // A complaint would land in the middle of the user's line.
      return []
    }
  }

  private var connection: [String] {
    ClientConfiguration.environmentFlags.filter { $0 != "write-out" && $0 != "hex" }
      .compactMap { name in flags[name].map { "--\(name)=\($0)" } } + ["--command-timeout=1s"]
  }

  private func images() throws -> [String] {
    let cluster = try ClusterDirectory(flags["dir"] ?? ClusterDirectory.defaultPath)
    return try ImageDirectory(cluster.images).catalog().images.flatMap(\.tags).sorted()
  }

  /// Reads one key of each name, so that a folder of a million keys costs no more than one key.
  private func names(below prefix: Bytes, _ client: StoreClient) async throws -> [String] {
    let keyPrefix = prefix.array + Array(typed.utf8)
    var request = RangeRequest(
      key: Bytes(keyPrefix.isEmpty ? [0] : keyPrefix), rangeEnd: Bytes(keyPrefix + [0xFF]),
      limit: 1,
      keysOnly: true)
    var names: [String] = []
    while names.count < Self.namesMax,
      let key = try await client.range(request).kvs.first?.key.array
    {
      let slash = key.dropFirst(max(keyPrefix.count, 1)).firstIndex(of: UInt8(ascii: "/"))
      let name = key[prefix.count..<(slash.map { $0 + 1 } ?? key.count)]
      request.key = Bytes(prefix.array + name + [slash == nil ? 0 : 0xFF])
      // A terminal is not to be shown control characters, and a line cannot hold them.
      guard let text = String(validating: name, as: UTF8.self),
        text.unicodeScalars.allSatisfy(GoText.isPrintable)
      else { continue }
      names.append(wordPrefix + text)
    }
    return names
  }
}
