/// An error in pulling, storing or removing an image.
public enum ImageError: Error, Equatable, Sendable {
  case invalidName(String, reason: String)
  case settings(file: String, reason: String)
  case malformed(String, reason: String)
  case wrongPlatform(expected: Platform, available: [Platform])
  case wrongDigest(expected: ContentDigest, actual: ContentDigest)
  case wrongSize(ContentDigest, expectedBytes: Int64)
  /// The digest of a layer's uncompressed tar differs from the diff_id in the image configuration.
  case wrongDiffID(expected: ContentDigest, actual: ContentDigest)
  /// A server responded with an error. `detail` is the server's message.
  case rejected(subject: String, status: UInt16, detail: String)
  case connection(subject: String, reason: String)
  case stalled(subject: String, for: Duration)
  /// An HTTP proxy did not forward a request.
  case rejectedByProxy(subject: String, status: UInt16)
  /// The failure of each endpoint that was tried, and of each credential provider that failed.
  case endpoints([EndpointFailure], providerErrors: [String])
  /// A local failure, for which trying another registry would not help.
  case host(action: String, reason: String)
  case diskFull(directory: String)
  case unknownImage(String)
  case inUse(String, holder: String)

  public struct EndpointFailure: Equatable, Sendable {
    let endpoint: RegistryEndpoint
    let error: ImageError
  }
}

extension ImageError: CustomStringConvertible {
  private static let charactersMax = 2000

  /// A single line, truncated and without control characters, because parts of it are untrusted
  /// input.
  public var description: String {
    let scalars = text.unicodeScalars.prefix(Self.charactersMax)
    return String(scalars.map { $0.properties.generalCategory == .control ? " " : Character($0) })
  }

  private var text: String {
    switch self {
    case .invalidName(let name, let reason): "invalid reference format in \"\(name)\": \(reason)"
    case .settings(let file, let reason): "\(file): \(reason)"
    case .malformed(let subject, let reason): "\(subject) cannot be used: \(reason)"
    case .wrongPlatform(let platform, let available):
      "no match for platform \(platform): the image is for "
        + (available.isEmpty ? "none" : available.map(\.description).joined(separator: ", "))
    case .wrongDigest(let expected, let actual):
      "digest mismatch: expected \(expected), got \(actual)"
    case .wrongSize(let digest, let expected):
      "size mismatch: \(digest) does not have the \(expected) bytes that the manifest specifies"
    case .wrongDiffID(let expected, let actual):
      "diff_id mismatch: the unpacked layer has digest \(actual), but the image configuration "
        + "specifies \(expected)"
    case .rejected(let subject, let status, let detail):
      "\(subject): \(Self.statusExplanation(of: status)) (\(status)\(detail.isEmpty ? "" : " " + detail))"
    case .connection(let subject, let reason): "\(subject): \(reason)"
    case .stalled(let subject, let timeout):
      "\(subject): download stalled, no data received for \(timeout)"
    case .rejectedByProxy(let subject, let status):
      "\(subject): the proxy responded with status \(status); "
        + ([401, 407].contains(status)
          ? "check the user name and password in the proxy URL"
          : "check that the proxy allows and can reach this host, or add the host to NO_PROXY")
    case .endpoints(let failures, let providerErrors):
      (providerErrors + failures.map { "\($0.endpoint): \($0.error.text)" })
        .joined(separator: "; then ")
    case .host(let action, let reason): "cannot \(action): \(reason)"
    case .diskFull(let directory):
      "no space left on device in \(directory): free some space, for example by removing "
        + "unused images with 'keelson image rm'"
    case .unknownImage(let name):
      "image \(name) not found: run 'keelson image list' to see the local images"
    case .inUse(let name, let holder): "\(name) is in use by \(holder): delete that pod first"
    }
  }

  private static func statusExplanation(of status: UInt16) -> String {
    switch status {
    case 401, 403: "pull access denied, check the image's name and the pull secret"
    case 404: "not found"
    case 429: "too many requests"
    default: "unexpected status"
    }
  }
}
