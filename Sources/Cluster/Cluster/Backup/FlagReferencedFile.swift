import Base

/// A configuration file that one of the user's flags names, such as an audit policy.
struct FlagReferencedFile {
  let flag: String
  let path: String

  /// The path prefix of these files in a backup. Stored format: unknown entries are valid only in
  /// `pki`.
  static let entryPrefix = "pki/flag."
  private static let flags = [
    "audit-policy-file", "oidc-ca-file", "oidc-jwks-file", "resolv-conf",
    "image-credential-provider-config", "authentication-config",
  ]

  /// The name of the file's copy among the cluster files of a backup.
  var entry: String { Self.entryPrefix + flag }

  /// Whether the API server reads the file again while it runs.
  var isReloaded: Bool { ["authentication-config", "oidc-jwks-file"].contains(flag) }

  static func all(of plan: ClusterPlan) -> [FlagReferencedFile] {
    all(in: plan.apiServerFlags + (plan.nodes.isEmpty ? [] : plan.nodeSettings.agentFlags))
  }

  static func all(in arguments: [String]) -> [FlagReferencedFile] {
    flags.compactMap { flag in
      guard let path = arguments.compactMap({ $0.removingPrefix("--\(flag)=") }).last,
        path.hasPrefix(bytes: "/")
      else { return nil }
      return FlagReferencedFile(flag: flag, path: String(path))
    }
  }
}

extension BackupArchive {
  /// The files that the flags of `plan` name, and that this backup lacks.
  func missingFlagFiles(of plan: ClusterPlan) -> [FlagReferencedFile] {
    FlagReferencedFile.all(of: plan).filter { clusterFiles[$0.entry] == nil }
  }
}
