import Base
public import JSON
public import KubeClientCore

/// The images that were built for a project, and their names. They take the place of Docker's local
/// image store, and are kept in ConfigMaps between commands.
public struct BuiltImages: Sendable {
  private var references: JSONObject
  private var shared: JSONObject

  /// The ConfigMap with the names that apply to all projects. Only administrators can use it.
  public static let sharedReference = configMapReference(in: "kube-system")

  public static func configMapReference(in project: String) -> APIObjectReference {
    APIObjectReference("v1", "ConfigMap", namespace: project, name: "compose.images")
  }

  public init(stored: JSONValue?, shared: JSONValue? = .none) {
    references = stored?["data"]?.object ?? JSONObject()
    self.shared = shared?["data"]?.object ?? JSONObject()
  }

  /// The image of a build. A build is identified by its settings, not by the files of its context.
  public subscript(build: ComposeBuildSettings) -> String? {
    // Stored format: a key may omit the labels.
    (references[Self.key(of: build, withLabels: true)] ?? references[Self.key(of: build)])?.string
  }

  public func configMap(in project: String) -> JSONValue {
    Self.configMapReference(in: project).makeObject([
      "metadata": ["labels": [ComposeMetadata.project: .string(project)]],
      "data": .object(references),
    ])
  }

  /// Records the result of a build, and returns the merge patch for the shared ConfigMap's data.
  public mutating func record(_ image: String, of build: ComposeBuildSettings, in project: Project)
    -> JSONObject
  {
    references[Self.key(of: build, withLabels: true)] = .string(image)
    var patch = JSONObject()
    for service in project.buildingServices where service.build == build {
      for name in project.imageNames(of: service) {
        references[Self.key(of: name)] = .string(image)
      }
      for name in service.declaredImageNames { patch[Self.key(of: name)] = .string(image) }
    }
    return patch
  }

  /// Makes a name refer to the registry's image again, also for the services that build it. Returns
  /// the merge patch for the shared ConfigMap's data.
  public mutating func recordPull(of name: String, in project: Project) -> JSONObject {
    for service in project.buildingServices
    where service.declaredImage?.canonicalImageName == name.canonicalImageName {
      guard let build = service.build else { continue }
      references[Self.key(of: build, withLabels: true)] = .string(name)
    }
    let key = Self.key(of: name)
    references[key] = nil
    return JSONObject(shared[key] == nil ? [] : [.init(name: key, value: .null)])
  }

  /// Returns the merge patch that removes the shared names of the images in these repositories.
  public func patchRemovingSharedImages(withPrefix prefix: String) -> JSONObject {
    let removed = shared.members.filter { $0.value.plainText.hasPrefix(bytes: prefix) }
    return JSONObject(removed.map { .init(name: $0.name, value: .null) })
  }

  /// Returns the image to push for a build. After `down -v`, only its name remains.
  public func image(of build: ComposeBuildSettings, named name: String) -> String? {
    self[build] ?? shared[Self.key(of: name)]?.string
  }

  /// Makes the names that only other projects have built refer to their registries.
  public mutating func ignoreOtherProjects() { shared = JSONObject() }

  /// Returns the built image of this name. `builders` are the services that may have built it.
  func image(named name: String, builders: [Service], in project: Project, usesEarlier: Bool = true)
    -> String?
  {
    let own = builders.lazy.filter { project.builds(name, in: $0) }
      .compactMap { $0.build.flatMap { self[$0] } }.first
    guard own == nil, usesEarlier else { return own }
    return (references[Self.key(of: name)] ?? shared[Self.key(of: name)])?.string
  }

  /// Assigns the built images to their services, and to the services and mounts that name them.
  public func assignImages(to project: inout Project) {
    let (original, builders) = (project, project.buildingServices)
    for (index, service) in original.services.enumerated() {
      let named = service.image.flatMap {
        image(
          named: $0, builders: service.build == nil ? builders : [], in: original,
          usesEarlier: service.pullPolicy != "always")
      }
      project.services[index].image = service.build.flatMap { self[$0] } ?? named ?? service.image
      for (position, mount) in service.mounts.enumerated() {
        guard case .image(let name) = mount.source,
          let built = image(named: name, builders: builders, in: original)
        else { continue }
        project.services[index].mounts[position].source = .image(built)
      }
    }
  }

  /// Returns the name under which a service knows the built image with this digest.
  public func name(ofDigest digest: String, service: String, in project: Project) -> String? {
    guard let name = project.service(named: service).flatMap({ project.imageNames(of: $0).first }),
      let built = image(named: name, builders: project.buildingServices, in: project)
    else { return nil }
    return built.hasSuffix(bytes: "@" + digest) ? name.withImageTag : nil
  }

  private static func key(of build: ComposeBuildSettings, withLabels: Bool = false) -> String {
    var settings: [JSONValue] = [
      .string(build.context), .string(build.inlineDockerfile ?? build.dockerfile),
      .dictionary(build.arguments), .optionalString(build.target),
    ]
    if !build.additionalContexts.isEmpty {
      settings.append(.dictionary(build.additionalContexts.mapValues(\.text)))
    }
    if withLabels, !build.labels.isEmpty { settings.append(["labels": .dictionary(build.labels)]) }
    return KubernetesNames.shortChecksum(JSONValue.array(settings).text())
  }

  private static func key(of name: String) -> String {
    let canonical = name.canonicalImageName
    return "\(KubernetesNames.dnsLabel(canonical)).\(KubernetesNames.shortChecksum(canonical))"
  }
}

extension Service {
  /// The `image` as written. Unlike `image`, it is not replaced by the result of a build.
  public var declaredImage: String? { field["image"]?.json.plainText.nonEmpty }

  /// The `image` and the `tags` of the build.
  public var declaredImageNames: [String] {
    let tags = (try? field["build"]?["tags"]?.stringList()) ?? []
    return (declaredImage.map { [$0] } ?? []) + tags
  }

  var pullPolicy: String? { field["pull_policy"]?.json.string }
}

extension Project {
  /// The services with a `build` section, including those that the command does not select.
  var buildingServices: [Service] {
    let unselected = (document["services"]?.members ?? [])
      .filter { $0["build"] != nil && service(named: $0.name) == nil }
    return services.filter { $0.build != nil }
      + unselected.compactMap { try? Service($0, in: document) }
  }

  /// Returns the names of a service's image. Without `image`, the first is `PROJECT-SERVICE`.
  func imageNames(of service: Service) -> [String] {
    let implicit = "\(givenName)-\(service.original ?? service.name)".lowercased()
    return (service.declaredImage == nil ? [implicit] : []) + service.declaredImageNames
  }

  func builds(_ image: String, in service: Service) -> Bool {
    imageNames(of: service).contains { $0.canonicalImageName == image.canonicalImageName }
  }
}
