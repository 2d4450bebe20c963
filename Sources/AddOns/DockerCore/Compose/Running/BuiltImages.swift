public import JSON
public import KubeClientCore

/// The images that were built for a project. They are stored in a ConfigMap between commands.
public struct BuiltImages: Sendable {
  private var references: JSONObject

  public static func configMapReference(in project: String) -> APIObjectReference {
    APIObjectReference("v1", "ConfigMap", namespace: project, name: "compose.images")
  }

  public init(stored: JSONValue?) { references = stored?["data"]?.object ?? JSONObject() }

  /// The image of a build. A build is identified by its settings, not by the files of its context.
  public subscript(build: ComposeBuildSettings) -> String? {
    get { references[Self.cacheKey(build)]?.string }
    set { references[Self.cacheKey(build)] = newValue.map(JSONValue.string) }
  }

  public func configMap(in project: String) -> JSONValue {
    Self.configMapReference(in: project).makeObject([
      "metadata": ["labels": [ComposeMetadata.project: .string(project)]],
      "data": .object(references),
    ])
  }

  /// Assigns the built images to their services, and to other services with the same `image`.
  public func assignImages(to project: inout Project) {
    // The service that builds an image need not be among those that the command selects.
    let unselected = (project.document["services"]?.members ?? [])
      .filter { $0["build"] != nil && project.service(named: $0.name) == nil }
      .compactMap { try? Service($0, in: project.document) }
    let built = (project.services + unselected).filter { $0.build.flatMap { self[$0] } != nil }
    for (index, service) in project.services.enumerated() {
      let build = service.build ?? built.first { $0.image == service.image }?.build
      project.services[index].image = build.flatMap { self[$0] } ?? service.image
    }
  }

  private static func cacheKey(_ build: ComposeBuildSettings) -> String {
    let settings: JSONValue = [
      .string(build.context), .string(build.inlineDockerfile ?? build.dockerfile),
      .dictionary(build.arguments), .optionalString(build.target),
    ]
    return KubernetesNames.shortChecksum(settings.text())
  }
}
