public import DockerCore
import JSON
import KubeClient
import KubeClientCore

extension SwarmSession {
  /// Stores a new secret or config, and returns its ID.
  public func create(_ file: SwarmSecretOrConfig) async throws -> String {
    try await ensureNamespace(named: SwarmMetadata.defaultNamespace)
    do {
      let stored = try await client.create(file.object, in: file.objectReference.collectionPath)
      return SwarmSecretOrConfig(file.kind, object: stored).id
    } catch {
      guard error.status == 409 else { throw error }
      throw SwarmError.exists(noun: file.kind.rawValue, name: file.name)
    }
  }

  public func remove(_ file: SwarmSecretOrConfig) async throws {
    try await delete(fetchState().objectAddresses(ofUnused: file))
  }

  /// Creates or replaces a stack's secret or config, and returns the stored object.
  func store(_ file: SwarmSecretOrConfig) async throws -> SwarmSecretOrConfig {
    try await ensureNamespace(named: SwarmMetadata.defaultNamespace)
    let stored = try await client.apply(
      file.object, at: file.objectReference.path, manager: "keelson-stack")
    return SwarmSecretOrConfig(file.kind, object: stored)
  }
}
