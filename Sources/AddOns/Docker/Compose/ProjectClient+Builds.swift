import Delivery
import DeliveryCore
public import DockerCore
import KubeClient
import KubeClientCore
import Linux

extension ProjectClient {
  public enum BuildPolicy: Sendable { case never, missing, all }

  /// The settings of builds that do not come from the Compose file.
  public struct BuildOptions: Sendable {
    public var arguments: [String: String] = [:]
    public var ignoresCache = false
    let environment: [String: String]

    public init(environment: [String: String]) { self.environment = environment }
  }

  /// Builds images in the cluster, and returns the project with their references. `prepare` runs
  /// before the first build, if there is one.
  public func build(
    _ project: Project, _ policy: BuildPolicy, options: BuildOptions,
    prepare: () async throws -> Void
  ) async throws -> Project {
    var images = BuiltImages(
      stored: try await client.get(BuiltImages.configMapReference(in: name).path))
    var done: Set<ComposeBuildSettings> = []
    for service in project.services where policy != .never {
      guard let build = service.build, !done.contains(build),
        policy == .all || service.isAlwaysBuilt || images[build] == nil
      else { continue }
      // Users often copy a Compose file without the sources. Docker pulls the image in that case.
      if policy == .missing, let image = service.image, build.inlineDockerfile == nil,
        !Files.exists(build.dockerfilePath)
      {
        report("\(service.name) uses image \(image) because \(build.dockerfilePath) does not exist")
        continue
      }
      if done.isEmpty { try await prepare() }
      images[build] = try await buildImage(from: build, for: service, options)
      done.insert(build)
      try await apply(images.configMap(in: name))
    }
    var built = project
    images.assignImages(to: &built)
    if let unbuilt = built.services.first(where: { $0.image == nil }) {
      throw unbuilt.field.error("the image has not been built; run `keelson compose build`")
    }
    return built
  }

  private func buildImage(
    from build: ComposeBuildSettings, for service: Service, _ options: BuildOptions
  ) async throws -> String {
    var spec = BuildSpec(repository: KubernetesNames.dnsLabel(service.original ?? service.name))
    spec.dockerfile = build.dockerfile
    spec.arguments = build.arguments.merging(options.arguments) { $1 }
    spec.ignoresCache = build.ignoresCache || options.ignoresCache
    spec.target = build.target
    do {
      var context = try BuildContext(
        directory: build.context, dockerfile: build.dockerfile, inline: build.inlineDockerfile)
      for (id, source) in build.secrets {
        switch source {
        case .file(let path): try context.addSecret(id, file: path)
        case .variable(let name): try context.addSecret(id, variable: name, in: options.environment)
        }
      }
      let image = try await client.buildImage(spec, from: context, in: name) {
        buildLog("\(service.name) | \($0)")
      }.image
      report("\(service.name) built: \(image)")
      return image
    } catch {
      throw (service.field["build"] ?? service.field).error("\(error)")
    }
  }
}
