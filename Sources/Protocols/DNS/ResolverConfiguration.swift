import Base

/// The contents of a resolv.conf(5).
public struct ResolverConfiguration: Hashable, Sendable {
  public var servers: [String]
  public var searches: [String]
  /// The resolver options, each in the form `name` or `name:value`.
  public var options: [String]

  /// Resolvers ignore entries beyond these limits, or fail.
  private static let serversMax = 3
  private static let searchesMax = 32
  private static let searchBytesMax = 2048

  public init(servers: [String] = [], searches: [String] = [], options: [String] = []) {
    self.servers = servers
    self.searches = searches
    self.options = options
  }

  /// The option `ndots`: a name with fewer dots is tried in the search domains first.
  public var dotsThreshold: Int {
    let prefix = "ndots:"
    let value = options.last { $0.hasPrefix(prefix) }.flatMap { Int($0.dropFirst(prefix.count)) }
    return min(value ?? 1, 15)
  }

  public var text: String {
    var lines = servers.map { ["nameserver", $0] }
    if !searches.isEmpty { lines.insert(["search"] + searches, at: 0) }
    if !options.isEmpty { lines.append(["options"] + options) }
    return lines.map { $0.joined(separator: " ") + "\n" }.joined()
  }

  /// Whether all servers are loopback addresses, which a pod with its own network cannot reach.
  public var isLoopbackOnly: Bool {
    servers.allSatisfy { IPv4Address($0)?.isLoopback ?? ($0 == "::1") }
  }

  /// Appends the servers and search domains of `other`, up to the limits. The options of `other`
  /// take precedence.
  public func merging(_ other: ResolverConfiguration) -> ResolverConfiguration {
    var merged = ResolverConfiguration(
      servers: Self.distinct(servers + other.servers, max: Self.serversMax),
      searches: Self.distinct(searches + other.searches, max: Self.searchesMax))
    while merged.searches.joined(separator: " ").utf8.count > Self.searchBytesMax {
      merged.searches.removeLast()
    }
    var seen: Set<Substring> = []
    merged.options = (options + other.options).reversed()
      .filter { option in seen.insert(option.prefix { $0 != ":" }).inserted }.reversed()
    return merged
  }

  private static func distinct(_ texts: [String], max: Int) -> [String] {
    var seen: Set<String> = []
    return Array(texts.filter { seen.insert($0).inserted }.prefix(max))
  }
}

extension ResolverConfiguration {
  /// Parses a resolv.conf file. Unknown lines are skipped, as in the C library.
  public init(parsing text: String) {
    self.init()
    for line in text.split(whereSeparator: \.isNewline) {
      let fields = line.prefix { $0 != "#" && $0 != ";" }.split(whereSeparator: \.isWhitespace)
      let values = fields.dropFirst().map(String.init)
      switch fields.first {
      case "nameserver": servers += values.prefix(1)
      case "options": options += values
      case "search", "domain":
        searches = values.filter { $0 != "." }.map { $0.last == "." ? String($0.dropLast()) : $0 }
      default: continue
      }
    }
  }
}
