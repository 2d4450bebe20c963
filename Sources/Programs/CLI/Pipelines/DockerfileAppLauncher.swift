import Base
import Cluster
import ClusterCore
import CommandKit
import Delivery
import DeliveryCore
import EventLoop
import HTTP
import JSON
import KubeClient
import KubeClientCore
import Linux
import Transport

/// Builds and deploys a directory that has a Dockerfile, for `keelson app new`.
struct DockerfileAppLauncher {
  private let directory: String
  private let values: FlagValues
  private let loop: EventLoop
  private let client: APIClient
  private var buildSpec: BuildSpec
  private var application: AppManifests

  /// Checks the directory and the flags before anything is changed.
  init(directory: String, values: FlagValues, loop: EventLoop) throws {
    let candidates = values.nonEmptyText("file").map { [$0] } ?? ["Dockerfile", "Containerfile"]
    guard let dockerfile = candidates.first(where: { Files.exists("\(directory)/\($0)") }) else {
      throw CommandError(
        "\(directory)/\(candidates[0]) not found", advice: "specify the Dockerfile with --file")
    }
    let directoryName = try resolvedDirectory(directory).split(byte: "/").suffix(1).joined()
    let name = values.nonEmptyText("name") ?? AppManifests.serviceName(from: directoryName)
    guard !name.isEmpty, name == AppManifests.serviceName(from: name) else {
      throw InvalidFlagError(
        "invalid application name \"\(name)\": use --name with up to 63 lowercase letters, "
          + "digits and dashes, such as web-2")
    }
    self.directory = directory
    self.values = values
    self.loop = loop
    client = try values.apiClient(loop: loop)
    buildSpec = BuildSpec(repository: name)
    buildSpec.dockerfile = dockerfile
    buildSpec.ignoresCache = values.boolean("no-cache")
    buildSpec.target = values.nonEmptyText("target")
    buildSpec.arguments = try values.parseAssignments("build-arg")
    application = AppManifests(name: name, namespace: values.chosenNamespace(of: client))
    application.directoryName = directoryName
    application.variables = try values.parseAssignments("env")
    application.host = values.nonEmptyText("host")
    application.port = try parsePortFlag()
  }

  mutating func launch() async throws {
    let steps = StepPrinter()
    try await checkObjectsAreWritable()
    let context = try makeBuildContext()
    try await values.enableBuilds(for: client, loop: loop)
    let result = try await client.buildImage(buildSpec, from: context, in: application.namespace) {
      printLogLine("  build | \($0)")
    }
    let image = result.image
    steps.printStep("image", image)
    application.port = application.port ?? result.port
    guard application.host == nil || application.port != nil else {
      throw InvalidFlagError("--host requires --port, because the image does not expose a port")
    }
    guard !result.hasVolume || values.boolean("ephemeral") else {
      throw CommandError(
        "the image declares a VOLUME, whose data would be lost at every restart",
        advice: "for persistent storage, define the application in a compose.yaml file (with "
          + "`build: .`) and run this command again; to accept the loss, use --ephemeral")
    }
    for write in application.applyWrites(image: image) { try await client.perform(write) }
    let isPaused = try await followRollout(of: image) != .succeeded
    steps.printStep(isPaused ? "paused" : "running", "\(application.deployment)")
    steps.printStep("route", try await routeDescription())
  }

  private func makeBuildContext() throws -> BuildContext {
    var context = try BuildContext(directory: directory, dockerfile: buildSpec.dockerfile)
    for text in values.repeatedValues("secret") {
      let pairs = text.split(byte: ",").compactMap { $0.split(atFirst: "=") }
      let options = Dictionary(pairs.map { (String($0), String($1)) }) { $1 }
      guard let id = options["id"] else {
        throw InvalidFlagError("--secret: expected id=NAME,src=FILE or id=NAME,env=VARIABLE")
      }
      if let file = options["src"] ?? options["source"] {
        try context.addSecret(id, file: file)
      } else {
        try context.addSecret(id, variable: options["env"] ?? id, in: environmentVariables())
      }
    }
    return context
  }

  private func parsePortFlag() throws -> UInt16? {
    guard let given = values.nonEmptyText("port") else { return nil }
    guard let port = UInt16(given), port > 0 else {
      throw InvalidFlagError("--port: must be between 1 and 65535")
    }
    return port
  }

  /// Checks that the objects can be written, before the long build starts.
  private func checkObjectsAreWritable() async throws {
    if !values.isGiven("name"),
      let other = try await client.get(application.deployment.path)?.annotation(
        AppManifests.directoryAnnotation), !other.hasSameBytes(of: application.directoryName ?? "")
    {
      throw CommandError(
        "\(application.deployment) already exists and was built from the directory \(other)",
        advice: "to keep the existing application, choose another --name; "
          + "to replace it, pass --name \(application.name)")
    }
    for address in [application.deployment, application.service, application.ingress] {
      guard let object = try await client.get(address.path), !AppManifests.isManagedObject(object)
      else {
        continue
      }
      throw CommandError(
        "\(address) already exists and was not created by 'keelson app new'",
        advice: "choose another --name")
    }
    var dryRun = application
    if dryRun.host != nil { dryRun.port = dryRun.port ?? 80 }
    for write in dryRun.applyWrites(image: "unbuilt") {
      let response = try await client.send(
        Bytes(write.method), write.path + "&dryRun=All", contentType: write.contentType,
        body: Bytes(write.body.text()))
      _ = try JSONValue(response: response.body, status: Int(response.status.rawValue))
    }
  }

  /// Returns once the image is serving or is waiting for promotion, and prints the steps of a
  /// canary.
  private func followRollout(of image: String) async throws -> StepOutcome {
    let (deployment, rollout) = (application.deployment, application.rollout)
    // Treat any status other than 200 as "not a canary rollout". Without the rollouts add-on, a
    // user with the `edit` role gets 403 instead of 404.
    let isCanary = try await client.send("GET", rollout.path).status.rawValue == 200
    let paths = [deployment.watchPath] + (isCanary ? [rollout.watchPath] : [])
    var printed: Set<String> = []
    for try await found in client.watchSnapshots(of: paths, for: values.duration("timeout")) {
      guard let object = found[0].first else {
        throw CommandError("\(deployment) was deleted during the rollout")
      }
      let workload = DeployTarget(object, rollout: isCanary ? found[1].first : nil)
      let outcome = workload.rolloutOutcome(of: image, in: application.name)
      switch outcome {
      case .succeeded: return outcome
      case .failed(let reason, _): throw CommandError(reason, advice: deployment.whyCommand)
      case .running(let step):
        guard isCanary, let step, printed.insert(step).inserted else { continue }
        printOutput("  rollout | \(step)")
        if RolloutSummary.needsPromotion(step) { return outcome }
      }
    }
    guard isCanary else {
      throw CommandError("\(deployment) is not ready", advice: deployment.whyCommand)
    }
    throw CommandError(
      "timed out waiting for the rollout (--timeout); it is still in progress",
      advice:
        "follow it with: keelson rollout status \(application.name) -n \(application.namespace)")
  }

  private func routeDescription() async throws -> String {
    guard application.port != nil else {
      return "none, because no port is exposed; specify one with --port"
    }
    if let host = application.host {
      let served = try await client.wait(for: application.ingress.watchPath, within: .seconds(10)) {
        $0.first?.at("status", "loadBalancer", "ingress").elements.isEmpty == false
      }
      let advice = ", after you enable Ingress with: keelson up --ingress all"
      return "http://\(host)/" + (served == nil ? advice : "")
    }
    let service = try await client.get(application.service.path)
    let pods = try await client.list(
      "/api/v1/namespaces/\(application.namespace)/pods?labelSelector=app%3D\(application.name)")
    let node = pods.compactMap { $0.at("status", "hostIP").string }.min() ?? "NODE"
    return "http://\(node):\(service?.at("spec", "ports")[0]?["nodePort"]?.text() ?? "")/"
  }
}
