public import Base
public import JSON
public import ReconcilerKit
public import Registry
import Schemas

/// The contents of manifest files, and their default namespace.
public struct ManifestInput: Sendable {
  public typealias File = (name: String, text: Bytes)

  public let files: [File]
  /// The namespace for manifests that do not specify one.
  public let namespace: String
  public let isNamespaceGiven: Bool
  public var yamlOptions = YAMLOptions()

  public init(files: [File], namespace: String, isNamespaceGiven: Bool) {
    (self.files, self.namespace, self.isNamespaceGiven) = (files, namespace, isNamespaceGiven)
  }

  /// `definitions` is called only if the files have a kind that is not built in.
  public func parseManifests(definitions: () async throws -> ClusterView) async throws
    -> ManifestReader
  {
    let reader = parseManifests(APIResourceRegistry())
    guard !reader.unknownKinds.isEmpty else { return reader }
    let apply = ManifestApplyPlanner(
      registry: ObjectRegistry(writer: "keelson"), mode: .serverSide(force: true))
    return parseManifests(
      apply.apiTypes(
        after: reader.manifests, in: try await definitions(),
        context: DirectObjectClient.makePlanContext()))
  }

  private func parseManifests(_ types: APIResourceRegistry) -> ManifestReader {
    var reader = ManifestReader(
      namespace: namespace, isNamespaceGiven: isNamespaceGiven, types: types)
    reader.yamlOptions = yamlOptions
    for file in files { reader.readManifests(file.text, file: file.name) }
    return reader
  }
}
