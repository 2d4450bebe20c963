public import Base
import JSON

/// A kubelet credential provider: a program that prints credentials for the images that it is
/// configured for (kubernetes.io, "Configure a kubelet image credential provider").
public struct CredentialProvider: Sendable {
  /// The name of the executable.
  public let name: String
  public let arguments: [String]
  /// Additional environment variables, each as `NAME=value`.
  public let environment: [String]
  private let patterns: [String]
  private let apiVersion: String
  private let defaultCacheDuration: Duration

  /// A provider's credentials, and the images and the time for which they may be cached.
  public struct Response: Sendable {
    public let secrets: PullSecrets
    let cacheKey: CredentialCache.Key
    let cacheDuration: Duration
  }

  private static let versions = ["v1", "v1beta1", "v1alpha1"]

  /// Parses the providers of a `CredentialProviderConfig` in YAML or JSON.
  public static func parseProviders(in text: Bytes, file: String) throws(ImageError)
    -> [CredentialProvider]
  {
    do {
      let root = Setting(try YAMLDocument.documents(in: text).first?.value)
      try root.rejectKeysOtherThan("apiVersion", "kind", "providers")
      _ = try root["kind"].parseChoice(["CredentialProviderConfig"])
      _ = try root["apiVersion"].parseChoice(versions.map { "kubelet.config.k8s.io/" + $0 })
      let providers = try root["providers"].list().map(CredentialProvider.init)
      guard !providers.isEmpty else { throw root["providers"].expectationError("a non-empty list") }
      return providers
    } catch {
      throw .settings(file: file, reason: "\(error)")
    }
  }

  private init(_ setting: Setting) throws(RegistrySettingError) {
    try setting.rejectKeysOtherThan(
      "name", "matchImages", "defaultCacheDuration", "apiVersion", "args", "env")
    name = try setting["name"].string()
    guard !["", ".", ".."].contains(name), !name.contains(byte: "/") else {
      throw setting["name"].expectationError("the file name of an executable, without a directory")
    }
    patterns = try setting["matchImages"].strings().map(PullSecrets.normalizedRegistryKey)
    guard !patterns.isEmpty else {
      throw setting["matchImages"].expectationError("a non-empty list")
    }
    apiVersion = try setting["apiVersion"].parseChoice(
      Self.versions.map { "credentialprovider.kubelet.k8s.io/" + $0 })
    defaultCacheDuration = try setting["defaultCacheDuration"].parseDuration()
    arguments = try setting["args"].strings()
    environment = try setting["env"].list().map { variable throws(RegistrySettingError) in
      try variable.rejectKeysOtherThan("name", "value")
      return try variable["name"].string() + "=" + (variable["value"].ifPresent?.string() ?? "")
    }
  }

  public func matches(_ image: ImageReference) -> Bool {
    patterns.contains { PullSecrets.registryKey($0, matches: image.repository) }
  }

  /// Returns the provider's standard input. Like the kubelet, it omits the tag and the digest.
  public func encodeRequest(for image: ImageReference) -> Bytes {
    let request: JSONValue = [
      "kind": "CredentialProviderRequest", "apiVersion": .string(apiVersion),
      "image": .string(image.repository),
    ]
    return Bytes(request.text() + "\n")
  }

  /// Parses the provider's standard output. Errors do not repeat it, since it contains passwords.
  public func parseResponse(_ output: Bytes, for image: ImageReference) throws(ImageError)
    -> Response
  {
    let root = Setting(JSONValue(lenient: output))
    guard root.value.object != nil else {
      throw .malformed("the response", reason: "it is not a JSON object")
    }
    do throws(RegistrySettingError) {
      _ = try root["kind"].parseChoice(["CredentialProviderResponse"])
      _ = try root["apiVersion"].parseChoice([apiVersion])
      _ = try root["auth"].keys()
      let key: CredentialCache.Key =
        switch try root["cacheKeyType"].parseChoice(["Image", "Registry", "Global"]) {
        case "Image": .image(image.repository)
        case "Registry": .registry(image.registry)
        default: .global
        }
      return try Response(
        secrets: PullSecrets(documents: [root["auth"].value]), cacheKey: key,
        cacheDuration: root["cacheDuration"].ifPresent?.parseDuration() ?? defaultCacheDuration)
    } catch {
      throw .malformed("the response", reason: error.description)
    }
  }
}

/// The unexpired responses of one credential provider.
public struct CredentialCache: Sendable {
  private var entries: [Key: (secrets: PullSecrets, storedAt: Instant, duration: Duration)] = [:]

  enum Key: Hashable {
    case image(String)
    case registry(String)
    case global
  }

  public init() {}

  /// Returns the most specific cached credentials for the image.
  public mutating func secrets(for image: ImageReference, at now: Instant) -> PullSecrets? {
    entries = entries.filter { now - $0.value.storedAt < $0.value.duration }
    let keys: [Key] = [.image(image.repository), .registry(image.registry), .global]
    return keys.compactMap { entries[$0]?.secrets }.first
  }

  public mutating func store(_ response: CredentialProvider.Response, at now: Instant) {
    entries[response.cacheKey] = (response.secrets, now, response.cacheDuration)
  }
}

/// The results of a node's credential providers for one image.
public struct ProvidedCredentials: Sendable {
  /// The credentials of each provider that succeeded, in the order of the configuration.
  public var secrets: [PullSecrets] = []
  /// A message for each provider that failed. The pull continues without its credentials.
  public var errors: [String] = []

  public init() {}
}

extension Setting {
  fileprivate func parseChoice(_ choices: [String]) throws(Failure) -> String {
    try convertValue(choices.joined(separator: " or ")) { value in
      choices.first { $0 == value.string }
    }
  }

  fileprivate func parseDuration() throws(Failure) -> Duration {
    try convertValue("a duration such as 10m") { value in
      value.string.flatMap(Duration.init(goText:)).flatMap { $0 >= .zero ? $0 : nil }
    }
  }
}
