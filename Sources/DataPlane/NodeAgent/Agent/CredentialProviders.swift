import Base
import EventLoop
import ImageStoreCore
import Linux
import NodeAgentCore

/// Runs a node's kubelet credential providers and caches their responses. It is thread-safe.
public struct CredentialProviders: Sendable {
  private let providers: [(provider: CredentialProvider, cache: Guarded<CredentialCache>)]
  private let binDirectory: String

  /// The kubelet uses the same timeout.
  private static let timeout = Duration.seconds(60)

  /// Reads the configuration from a file, or from the JSON and YAML files of a directory. Throws
  /// if it is invalid or if an executable is missing from `binDirectory`.
  public init(configuration path: String, binDirectory: String) throws {
    var all: [CredentialProvider] = []
    for (file, text) in try Self.readConfigurationFiles(path) {
      for provider in try CredentialProvider.parseProviders(in: text, file: file) {
        guard !all.contains(where: { $0.name == provider.name }) else {
          throw ImageError.settings(file: file, reason: "provider \(provider.name) is listed twice")
        }
        guard Process.findExecutable(provider.name, path: binDirectory) != nil else {
          throw ImageError.settings(
            file: file, reason: "executable \(provider.name) not found in \(binDirectory)")
        }
        all.append(provider)
      }
    }
    guard !all.isEmpty else {
      throw ImageError.settings(
        file: path, reason: "the directory contains no .json, .yaml or .yml file")
    }
    providers = all.map { ($0, Guarded(CredentialCache())) }
    self.binDirectory = binDirectory
  }

  private static func readConfigurationFiles(_ path: String) throws(ImageError)
    -> [(file: String, text: Bytes)]
  {
    do throws(Errno) {
      guard Files.exists(path + "/.") else { return [(path, try Files.read(path))] }
      var files: [(file: String, text: Bytes)] = []
      for name in try Files.list(path).sorted()
      where [".json", ".yaml", ".yml"].contains(where: { name.hasSuffix(bytes: $0) }) {
        files.append((path + "/" + name, try Files.read(path + "/" + name)))
      }
      return files
    } catch {
      throw .settings(file: path, reason: error.description)
    }
  }

  /// Returns the credentials of all providers that match the image. Blocks while a provider runs.
  func credentials(for image: ImageReference, logger: Logger) -> ProvidedCredentials {
    var result = ProvidedCredentials()
    for (provider, cache) in providers where provider.matches(image) {
      if let secrets = cache.withLock({ $0.secrets(for: image, at: Machine.now()) }) {
        result.secrets.append(secrets)
        continue
      }
      do {
        let response = try runProvider(provider, for: image)
        cache.withLock { $0.store(response, at: Machine.now()) }
        result.secrets.append(response.secrets)
      } catch {
        logger.warn(
          "image credential provider failed", ["provider": provider.name, "error": "\(error)"])
        result.errors.append("credential provider \(provider.name) failed: \(error)")
      }
    }
    return result
  }

  private func runProvider(
    _ provider: CredentialProvider, for image: ImageReference
  ) throws -> CredentialProvider.Response {
    func variableName(_ assignment: String) -> Substring { assignment.prefix { $0 != "=" } }
    var program = ProcessSpecification(binDirectory + "/" + provider.name, provider.arguments)
    let overridden = provider.environment.map(variableName)
    program.environment =
      Machine.environment.filter { !overridden.contains(variableName($0)) } + provider.environment
    let run = try SubprocessResult(
      program, input: provider.encodeRequest(for: image), timeout: Self.timeout)
    guard run.hasSucceeded else { throw HostOperationError(run.errorSummary) }
    return try provider.parseResponse(run.output, for: image)
  }
}
