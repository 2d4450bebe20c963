import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import ImageStore
import ImageStoreCore
import JSON
import KubeClient
import KubeClientCore
import Linux
import Objects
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
    case objects(Kind)
    /// The store's keys, up to the next slash.
    case keys
    case images
  }

  /// The limit on completions. Typing another letter narrows the list.
  private static let namesMax = 500
  private static let timeout = Duration.seconds(2)

  init(_ source: Source, wordPrefix: String = "", typed: String, _ arguments: PartialArguments) {
    self.source = source
    self.wordPrefix = wordPrefix
    self.typed = typed
    flags = arguments.values
  }

  /// Returns the completed words, or none if the cluster does not respond in time.
  func fetchCompletions() -> [String] {
    // An error message would be printed in the middle of the user's command line.
    let names = (try? readNames()) ?? []
    // Skip names with control characters, which are unsafe for a terminal and cannot be on a line.
    return names.filter {
      $0.hasPrefix(typed) && $0.unicodeScalars.allSatisfy(GoStringFormatting.isPrintable)
    }.prefix(Self.namesMax).map { wordPrefix + $0 }
  }

  private func readNames() throws -> [String] {
    let declared = ObjectCommand.makeFlags("get", operands: "")
    let given = declared.flags.compactMap { flag in flags[flag.name].map { "--\(flag.name)=\($0)" }
    }
    let values = try ObjectCommand.parse(declared, given + ["--command-timeout=1s"])
    switch source {
    case .images: return try imageNames()
    case .objects(let kind):
      return try ObjectCommand.withClient(
        for: SelectedCluster(values), values, probeTimeout: Self.timeout
      ) { client, _ in
        let path = try ObjectClient.path(kind, in: kind.isNamespaced ? client.namespace : nil)
        for await change in client.api.watchCollection(path, metadataOnly: true, for: Self.timeout)
        {
          guard case .listed(let objects) = change else { break }
          return objects.map(\.name)
        }
        return []
      }
    case .keys:
      let store = try ClientConfiguration(values)
      let loop = try EventLoop()
      Signal.pipe.ignore()
      return try loop.runBlocking {
        try await keySegments(
          StoreClient(
            endpoints: store.endpoints, credentials: store.credentials, options: store.options,
            loop: loop))
      }
    }
  }

  private func imageNames() throws -> [String] {
    let cluster = try ClusterDirectory(flags["dir"] ?? ClusterDirectory.defaultPath)
    return try ImageDirectory(cluster.images).readCatalog().images.flatMap(\.tags).sorted()
  }

  /// Returns the keys up to the slash after the typed text. Only one key is read for each of them,
  /// even if a million keys share it.
  private func keySegments(_ client: StoreClient) async throws -> [String] {
    let keyPrefix = Array(typed.utf8)
    var request = RangeRequest(
      key: Bytes(keyPrefix.isEmpty ? [0] : keyPrefix), rangeEnd: Bytes(keyPrefix + [0xFF]),
      limit: 1, keysOnly: true)
    var names: [String] = []
    while names.count < Self.namesMax,
      let key = try await client.range(request).kvs.first?.key.array
    {
      let slash = key.dropFirst(max(keyPrefix.count, 1)).firstIndex(of: UInt8(ascii: "/"))
      let name = key[..<(slash.map { $0 + 1 } ?? key.count)]
      request.key = Bytes(Array(name) + [slash == nil ? 0 : 0xFF])
      if let text = String(validating: name, as: UTF8.self) { names.append(text) }
    }
    return names
  }
}
