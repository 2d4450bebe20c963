import Base

/// A configuration file that one of the user's flags names, such as an audit policy.
public struct FlagReferencedFile: Sendable {
  public let flag: String
  public let path: String

  /// The path prefix of these files in a backup. Stored format: unknown entries are valid only in
  /// `pki`.
  public static let entryPrefix = "pki/flag."
  private static let flags = [
    "audit-policy-file", "oidc-ca-file", "oidc-jwks-file", "resolv-conf",
    "image-credential-provider-config", "authentication-config",
  ]

  /// The name of the file's copy among the cluster files of a backup.
  public var entry: String { Self.entryPrefix + flag }

  /// Whether the API server reads the file again while it runs.
  var isReloaded: Bool { ["authentication-config", "oidc-jwks-file"].contains(flag) }

  public static func all(of plan: ClusterPlan) -> [FlagReferencedFile] {
    all(in: plan.apiServerFlags + (plan.nodes.isEmpty ? [] : plan.nodeSettings.agentFlags))
  }

  public static func all(in arguments: [String]) -> [FlagReferencedFile] {
    flags.compactMap { flag in
      guard let path = arguments.compactMap({ $0.removingPrefix("--\(flag)=") }).last,
        path.hasPrefix(bytes: "/")
      else { return nil }
      return FlagReferencedFile(flag: flag, path: String(path))
    }
  }
}
