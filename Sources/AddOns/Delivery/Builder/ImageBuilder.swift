import Base
public import DeliveryCore
import ImageStoreCore
import JSON
import KubeClientCore
import Linux

/// The program of a build pod. It builds the stages that the target needs, and pushes the image.
public final class ImageBuilder {
  private let spec: BuildSpec
  private let file: Dockerfile
  private let context: SourceTree
  private let cache: LayerCache
  private let report: (String) -> Void
  private var stages: [Int: (id: String, plan: StagePlan)] = [:]
  private var started: Set<Int> = []
  private var pulled: [[String?]: String] = [:]

  /// A failed instruction, with the exit code of its command.
  public struct StepFailure: Error, CustomStringConvertible {
    public let description: String
    public let exitCode: Int32
  }

  private static let authFile = "/tmp/auth.json"

  public init(_ spec: BuildSpec, directory: String, report: @escaping (String) -> Void) throws {
    let path =
      spec.dockerfile.hasPrefix(bytes: "/") ? spec.dockerfile : "\(directory)/\(spec.dockerfile)"
    guard Files.exists(path) else {
      throw BuildFailure("there is no \(spec.dockerfile) in \(directory)")
    }
    (self.spec, self.report, context) = (spec, report, SourceTree(root: directory))
    file = try Dockerfile(Files.read(path).text)
    // An uploaded context needs no filtering, because the client has already applied
    // `.dockerignore`.
    if path != BuildContext.uploadedDockerfile {
      try context.remove(ignoredBy: BuildContext.loadIgnoreRules(in: directory, dockerfile: path))
    }
    cache = try LayerCache(
      path: "/layers/" + spec.repository.split(byte: "/").suffix(1).joined(), report: report)
  }

  public func run() throws -> BuildResult {
    let result = Result { try buildAndPush() }
    try cache.close()
    return try result.get()
  }

  private func buildAndPush() throws -> BuildResult {
    guard let target = spec.target.map(file.stageIndex(named:)) ?? file.lastStage else {
      throw BuildFailure("the Dockerfile has no stage \(spec.target ?? "")")
    }
    let (id, plan) = try buildStage(target)
    let destination = "docker://\(BuildToolsImage.gateway)/\(spec.repository):\(spec.tag)"
    try BuildToolRunner.run(
      registryCommand("push") + [
        "--retry=10", "--format=v2s2", "--digestfile=/tmp/digest", id, destination,
      ])
    let image = "\(ClusterRegistry.name)/\(spec.repository)@\(try Files.read("/tmp/digest").text)"
    return BuildResult(image: image, port: plan.port, hasVolume: plan.hasVolume)
  }

  private func buildStage(_ index: Int) throws -> (id: String, plan: StagePlan) {
    if let built = stages[index] { return built }
    guard started.insert(index).inserted else {
      throw BuildFailure("the stages depend on each other")
    }
    var plan = try StagePlan(stage: index, of: file, arguments: spec.arguments)
    var id = try withErrorContext("FROM \(plan.base)", line: plan.line) {
      let parent = try file.stageIndex(named: plan.base).flatMap {
        $0 < index ? try buildStage($0) : nil
      }
      var base = try parent?.id ?? pullImage(plan.base, platform: plan.platform)
      var configuration = try self.configuration(of: base)
      if !configuration.at("OnBuild").elements.isEmpty {
        base = try makeStepRunner(for: plan.triggerStep, on: base).runOnBuildTriggers(
          arguments: spec.arguments)
        configuration = try self.configuration(of: base)
      }
      try plan.planSteps(on: configuration, parent: parent?.plan)
      return try removingVolumes(from: base, configuration)
    }
    for step in plan.steps {
      id = try withErrorContext(step.title, line: step.line, makeStepRunner(for: step, on: id).run)
    }
    stages[index] = (id, plan)
    return (id, plan)
  }

  private func makeStepRunner(for step: BuildStep, on parent: String) -> StepRunner {
    StepRunner(
      step: step, parent: parent, context: context, cache: cache, usesCache: !spec.ignoresCache,
      resolve: resolveImageID, report: report)
  }

  private func configuration(of image: String) throws -> JSONValue {
    if image == "scratch" { return [:] }
    let details = try cache.runBuildah("inspect", "--type=image", image)
    return try JSONValue(parsing: Bytes(details)).at("Docker", "config")
  }

  private func resolveImageID(_ name: String) throws -> String {
    try file.stageIndex(named: name).map(buildStage)?.id ?? pullImage(name, platform: nil)
  }

  /// Returns a copy of a base image without its `VOLUME` paths. They are declared again at the end
  /// of the stage, because buildah discards what `RUN` writes to a volume.
  private func removingVolumes(from base: String, _ configuration: JSONValue) throws -> String {
    guard configuration["Volumes"]?.object?.isEmpty == false else { return base }
    return try cache.image(for: [base]) {
      let container = try cache.runBuildah("from", "--pull-never", "--format=docker", base)
      try BuildToolRunner.run(cache.buildah + ["config", "--volume=-", container])
      return try cache.runBuildah(
        "commit", "--quiet", "--format=docker", "--omit-history", "--identity-label=false",
        container)
    }.id
  }

  private func pullImage(_ name: String, platform: String?) throws -> String {
    if let id = name == "scratch" ? name : pulled[[name, platform]] { return id }
    report("FROM \(name)")
    _ = try ImageReference(name)
    let flags = platform.map { ["--platform=\($0)"] } ?? []
    let id = try BuildToolRunner.output(
      of: registryCommand("pull") + flags + ["--policy=always", name])
    pulled[[name, platform]] = id
    return id
  }

  /// Returns a buildah command with up-to-date registry credentials, because the pod's token may
  /// expire during a long build.
  private func registryCommand(_ verb: String) throws -> [String] {
    var configuration: JSONValue = [:]
    for name in try Files.exists("/logins") ? Files.list("/logins").sorted(by: >) : []
    where name.hasSuffix(".json") {
      configuration = configuration.merging([
        "auths": try JSONValue(parsing: Files.read("/logins/\(name)"))["auths"] ?? [:]
      ])
    }
    for entry in configuration["auths"]?.object?.members ?? [] where entry.value["auth"] == nil {
      let login = ["username", "password"].map { entry.value[$0]?.string ?? "" }.joined(
        separator: ":")
      configuration = configuration.merging([
        "auths": [entry.name: ["auth": .string(Base64.encode(Bytes(login)))]]
      ])
    }
    let login = Base64.encode(Bytes("pod:" + (try Files.read("/registry/token").text)))
    let gatewayLogin: JSONValue = ["auths": [BuildToolsImage.gateway: ["auth": .string(login)]]]
    try Files.replace(Self.authFile, with: Bytes(configuration.merging(gatewayLogin).text()))
    return cache.buildah + [
      verb, "--quiet", "--authfile=\(Self.authFile)", "--cert-dir=/tmp/certificates",
    ]
  }

  private func withErrorContext(_ title: String, line: Int, _ body: () throws -> String) throws
    -> String
  {
    do { return try body() } catch {
      if error is Dockerfile.Failure || error is StepFailure { throw error }
      throw StepFailure(
        description: "\(Dockerfile.Failure(line: line, "\(title): \(error)"))",
        exitCode: (error as? BuildToolRunner.ExitError)?.code ?? 1)
    }
  }
}
