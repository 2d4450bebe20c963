import Base
import CommandKit
import EtcdAPI
import ImageStore
import ImageStoreCore
import StoreClient
import StoreCommands

/// Completions that are read from the cluster: the names of objects, keys and images.
struct ClusterCompletions: Sendable {
  private let source: Source
  /// The part of the word that precedes the name, such as `pod/`.
  private let wordPrefix: String
  private let typed: String
  /// The flags on the command line, which select the cluster.
  private let flags: [String: String]

  enum Source: Sendable {
    /// The names are the parts of the store's keys after this prefix, up to the next slash.
    case keys(below: String)
    case images
  }

  /// The limit on completions. Typing another letter narrows the list.
  private static let namesMax = 500

  init(_ source: Source, wordPrefix: String = "", typed: String, _ arguments: PartialArguments) {
    self.source = source
    self.wordPrefix = wordPrefix
    self.typed = typed
    flags = arguments.values
  }

  /// Returns the completed words, or none if the cluster does not respond within a second.
  func fetchCompletions() -> [String] {
    do {
      switch source {
      case .images: return try imageNames().filter { $0.hasPrefix(typed) }
      case .keys(let prefix):
        let declared = ObjectCommand.storeFlags("get", operands: "")
        let values = try ObjectCommand.parse(declared, connection)
        return try ObjectCommand.withStore(declared, values, isQuiet: true) { access, _ in
          try await keySegments(below: Bytes(prefix), access.client)
        }
      }
    } catch {
      // An error message would be printed in the middle of the user's command line.
      return []
    }
  }

  private var connection: [String] {
    ClientConfiguration.environmentFlags.filter { $0 != "write-out" && $0 != "hex" }
      .compactMap { name in flags[name].map { "--\(name)=\($0)" } } + ["--command-timeout=1s"]
  }

  private func imageNames() throws -> [String] {
    let cluster = try ClusterDirectory(flags["dir"] ?? ClusterDirectory.defaultPath)
    return try ImageDirectory(cluster.images).readCatalog().images.flatMap(\.tags).sorted()
  }

  /// Returns the path segments that follow the key prefix. Only one key is read for each segment,
  /// even if a million keys share it.
  private func keySegments(below prefix: Bytes, _ client: StoreClient) async throws -> [String] {
    let keyPrefix = prefix.array + Array(typed.utf8)
    var request = RangeRequest(
      key: Bytes(keyPrefix.isEmpty ? [0] : keyPrefix), rangeEnd: Bytes(keyPrefix + [0xFF]),
      limit: 1, keysOnly: true)
    var names: [String] = []
    while names.count < Self.namesMax,
      let key = try await client.range(request).kvs.first?.key.array
    {
      let slash = key.dropFirst(max(keyPrefix.count, 1)).firstIndex(of: UInt8(ascii: "/"))
      let name = key[prefix.count..<(slash.map { $0 + 1 } ?? key.count)]
      request.key = Bytes(prefix.array + name + [slash == nil ? 0 : 0xFF])
      // Skip names with control characters, which are unsafe for a terminal and cannot be on a
      // line.
      guard let text = String(validating: name, as: UTF8.self),
        text.unicodeScalars.allSatisfy(GoStringFormatting.isPrintable)
      else { continue }
      names.append(wordPrefix + text)
    }
    return names
  }
}
