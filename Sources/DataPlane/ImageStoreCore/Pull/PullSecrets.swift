public import Base
import JSON

/// The credentials of a pod or a credential provider. Each applies to the repositories that its
/// key matches, by the kubelet's rules.
public struct PullSecrets: Sendable {
  private let entries: [(key: String, credential: RegistryCredential)]

  /// Parses `.dockerconfigjson` and `.dockercfg` files. Invalid files are ignored.
  public init(_ files: [Bytes]) {
    self.init(documents: files.map { JSONValue(lenient: $0) })
  }

  init(documents: [JSONValue]) {
    let members = documents.flatMap { ($0["auths"] ?? $0).object?.members ?? [] }
    // In descending order, a longer path comes before its prefix, and a literal name before a
    // wildcard.
    entries = members.compactMap { member in
      RegistryCredential(member.value).map {
        (key: Self.normalizedRegistryKey(member.name), credential: $0)
      }
    }.sorted { $0.key > $1.key }
  }

  public var all: [RegistryCredential] { entries.map(\.credential) }

  /// The credentials to try for any of these names of a repository, the most specific first.
  func credentials(for repositories: [String]) -> [RegistryCredential] {
    var seen: Set<RegistryCredential> = []
    return entries.filter { entry in
      repositories.contains { Self.registryKey(entry.key, matches: $0) }
    }.map(\.credential).filter { seen.insert($0).inserted }
  }

  /// Turns `https://index.docker.io/v1/` into `docker.io/`.
  static func normalizedRegistryKey(_ key: String) -> String {
    let scheme = ["https://", "http://"].first(where: key.hasPrefix) ?? ""
    let (host, rest) = key.dropFirst(scheme.count).splitOnce(at: "/")
    let path = rest ?? ""
    let version = ["v1/", "v2/"].first(where: path.hasPrefix) ?? ""
    return ImageReference.canonicalHost(registry: host) + "/" + path.dropFirst(version.count)
  }

  /// Whether a key matches a repository: the ports are equal, the host labels match pairwise, and
  /// the key's path is a prefix.
  static func registryKey(_ key: String, matches repository: String) -> Bool {
    let (pattern, name) = (key.splitOnce(at: "/"), repository.splitOnce(at: "/"))
    let (patternHost, host) = (pattern.before.splitOnce(at: ":"), name.before.splitOnce(at: ":"))
    let globs = patternHost.before.split(byte: ".")
    let labels = host.before.split(byte: ".")
    return patternHost.after == host.after && (name.after ?? "").hasPrefix(pattern.after ?? "")
      && globs.elementsEqual(labels, by: glob)
  }

  private static func glob(_ glob: Substring, matches label: Substring) -> Bool {
    let pieces = glob.split(byte: "*", omittingEmptySubsequences: false)
    guard pieces.count > 1, let last = pieces.last else { return glob == label }
    guard label.hasPrefix(pieces[0]) else { return false }
    var rest = label.dropFirst(pieces[0].count)
    for piece in pieces.dropFirst().dropLast() where !piece.isEmpty {
      guard let found = rest.firstRange(of: piece) else { return false }
      rest = rest[found.upperBound...]
    }
    return rest.hasSuffix(last)
  }
}
