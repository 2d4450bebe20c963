import Base
import HTTP

/// A fully qualified image name. `nginx` is short for `docker.io/library/nginx:latest`.
public struct ImageReference: Hashable, Sendable, CustomStringConvertible {
  /// The registry's host, with an optional port.
  public let registry: String
  public let path: String
  public let version: TagOrDigest

  public enum TagOrDigest: Hashable, Sendable, CustomStringConvertible {
    case tag(String)
    case digest(ContentDigest)

    public var description: String {
      switch self {
      case .tag(let tag): tag
      case .digest(let digest): digest.description
      }
    }
  }

  static let dockerHub = "docker.io"

  /// Parses `[registry/]path[:tag][@digest]`. A digest takes precedence over the tag.
  public init(_ text: String) throws(ImageError) {
    func requireValidName(_ condition: Bool, _ reason: String) throws(ImageError) {
      if !condition { throw .invalidName(text, reason: reason) }
    }
    try requireValidName(
      text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F },
      "only printable ASCII characters without spaces are allowed")
    let (name, digestText) = text.splitOnce(at: "@")
    let (host, rest) = Self.splitRegistry(name)
    let (path, tag) = rest.splitOnce(at: ":")
    let parts = path.split(byte: "/", omittingEmptySubsequences: false)
    let digest = digestText.flatMap { ContentDigest($0) }
    try requireValidName(Self.isHost(host), "\(host) is not a valid registry host")
    try requireValidName(path == path.lowercased(), "the repository name must be lowercase")
    try requireValidName(
      Self.isRepositoryPath(path),
      "the repository name must be at most 255 letters and digits, separated by . _ - or /")
    try requireValidName(
      tag.map(Self.isTag) ?? true, "the tag must be 1 to 128 letters, digits, . _ or -")
    try requireValidName(
      digestText == nil || digest != nil,
      "the digest must be sha256: followed by 64 hexadecimal digits")
    registry = Self.canonicalHost(registry: host)
    self.path = registry == Self.dockerHub && parts.count == 1 ? "library/" + path : path
    version = digest.map { .digest($0) } ?? .tag(tag ?? "latest")
  }

  public var repository: String { registry + "/" + path }

  public var description: String {
    switch version {
    case .tag(let tag): "\(repository):\(tag)"
    case .digest(let digest): "\(repository)@\(digest)"
    }
  }

  /// Lowercases a registry host, and maps the three host names of Docker Hub to one.
  static func canonicalHost(registry: String) -> String {
    let host = registry.lowercased()
    return ["index.docker.io", "registry-1.docker.io"].contains(host) ? dockerHub : host
  }

  static func isRepositoryPath(_ path: String) -> Bool {
    path.count <= 255
      && path.split(byte: "/", omittingEmptySubsequences: false).allSatisfy(isPathPart)
  }

  /// Splits off the first component as the registry, unless it looks like a Docker Hub user name.
  private static func splitRegistry(_ name: String) -> (host: String, rest: String) {
    guard case (let first, let rest?) = name.splitOnce(at: "/"),
      first == "localhost" || first.contains(where: { $0 == "." || $0 == ":" || $0.isUppercase })
    else { return (dockerHub, name) }
    return (first, rest)
  }

  private static func isHost(_ host: String) -> Bool {
    guard let url = URL(web: "https://" + host), url.authority == host.lowercased() else {
      return false
    }
    return host.hasPrefix("[")
      || url.host.split(byte: ".", omittingEmptySubsequences: false).allSatisfy(isPathPart)
  }

  private static func isPathPart(_ part: Substring) -> Bool {
    guard part.first?.isAlphanumeric == true, part.last?.isAlphanumeric == true else {
      return false
    }
    return part.split(whereSeparator: \.isAlphanumeric).allSatisfy { separator in
      [".", "_", "__"].contains(separator) || separator.allSatisfy { $0 == "-" }
    }
  }

  private static func isTag(_ tag: String) -> Bool {
    (1...128).contains(tag.count) && tag.first != "." && tag.first != "-"
      && tag.allSatisfy { $0.isAlphanumeric || "._-".contains($0) }
  }
}
