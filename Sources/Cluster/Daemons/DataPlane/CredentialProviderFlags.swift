import Base
import ClusterCore
import CommandKit
public import NodeAgent

extension AgentFlags {
  private static let providerConfig = "image-credential-provider-config"
  private static let providerDirectory = "image-credential-provider-bin-dir"

  static func declareCredentialProviderFlags(in flags: inout FlagSet) {
    flags.declare(
      providerConfig, .text,
      help: "absolute path of a CredentialProviderConfig file, or of a directory of such files")
    flags.declare(
      providerDirectory, .text,
      help: "absolute path of the directory that contains the credential provider executables")
  }

  public func credentialProviders() throws -> CredentialProviders? {
    let paths = [Self.providerConfig, Self.providerDirectory].map { values.text($0) }
    if paths.allSatisfy(\.isEmpty) { return nil }
    guard paths.allSatisfy({ $0.hasPrefix(bytes: "/") }) else {
      throw InvalidFlagError(
        "--\(Self.providerConfig) and --\(Self.providerDirectory) must both be set to absolute "
          + "paths")
    }
    return try InvalidFlagError.withContext("--\(Self.providerConfig)") {
      try CredentialProviders(configuration: paths[0], binDirectory: paths[1])
    }
  }
}
