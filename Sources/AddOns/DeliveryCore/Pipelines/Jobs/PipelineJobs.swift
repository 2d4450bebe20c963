import JSON
import KubeClientCore

/// Describes the Jobs of one pipeline. They run in its namespace, under its quotas and policies.
struct PipelineJobs {
  let pipeline: Pipeline
  let buildToolsImage: BuildToolsImage

  /// The label on the Job that polls the repository, and on its pod. Its value is the pipeline's
  /// name.
  static let pollingJobLabel = "keelson.dev/watches"

  /// Returns the Job that polls the repository. The Job exits when it sees a commit other than
  /// `known`, or after `tries` failures.
  func gitPollingJob(known: String?, tries: Int) -> BuildStepJob {
    let variables = [
      "REVISION": pipeline.head, "KNOWN": known ?? "", "TRIES": String(tries),
      "POLL_SECONDS": String(pipeline.pollSeconds),
    ]
    var job = makeJob("watch", [gitContainer("watch", script: PipelineScripts.pollGit, variables)])
    job.timeoutSeconds = nil
    job.labels = [Self.pollingJobLabel: .string(pipeline.name)]
    return job
  }

  func buildJob(_ release: Release) -> BuildStepJob {
    let build = pipeline.spec.at("build")
    let builder = buildToolsImage.builderContainer(
      of: pipeline.buildSpec, directory: build["context"]?.string ?? ".",
      namespace: pipeline.namespace)
    let fetcher = gitContainer(
      "fetch", script: PipelineScripts.fetch, ["REVISION": gitRevision(of: release)])
    return makeJob("build", [fetcher, builder.merging(["resources": build.at("resources")])])
  }

  /// The test runs in the built image or, if it specifies its own image, in the source directory.
  func testJob(_ test: JSONValue, of release: Release) -> BuildStepJob {
    let built = JSONValue.optionalString(release.status.image)
    let fetcher = gitContainer(
      "fetch", script: PipelineScripts.fetchForTest, ["REVISION": gitRevision(of: release)])
    let runner = test.merging([
      "name": "test", "image": test["image"] ?? built, "servePort": .null,
      "workingDir": test.at("image").isNull ? .null : .string(BuildStepJob.sourceDirectory),
      "volumeMounts": [BuildStepJob.Volume.work.mount],
    ])
    guard let port = test["servePort"] else { return makeJob("test", [fetcher, runner]) }
    let server = JSONValue.null.merging([
      "name": "server", "image": built, "restartPolicy": "Always", "env": test.at("env"),
      "startupProbe": ["tcpSocket": ["port": port], "periodSeconds": 1, "failureThreshold": 300],
    ])
    return makeJob("test", [fetcher, server, runner])
  }

  func imageTaggingJob(_ release: Release) -> BuildStepJob {
    let variables = [
      "REPOSITORY": "\(pipeline.namespace)/\(pipeline.name)", "IMAGE": release.status.image ?? "",
      "TAGS": "\(release.name) \(release.status.commit?.id.prefix(12) ?? "")",
    ]
    let tagger = buildToolsImage.scriptContainer(
      "deliver", script: PipelineScripts.deliver, variables: variables, volumes: [.registry])
    return makeJob("deliver", [tagger])
  }

  func notificationJob(of release: Release) -> BuildStepJob {
    let notify = pipeline.spec.at("notify")
    var variables = ["NOTICE": release.webhookBody.text()]
    variables["url"] = notify["url"]?.string
    var poster = buildToolsImage.scriptContainer(
      "notify", script: PipelineScripts.notify, variables: variables)
    if let secret = notify["secretName"] {
      poster = poster.merging(["envFrom": [["secretRef": ["name": secret]]]])
    }
    var job = makeJob("notify", [poster])
    job.timeoutSeconds = 300
    return job
  }

  /// Once a commit is known, all Jobs use it, even if the branch has moved.
  private func gitRevision(of release: Release) -> String {
    release.status.commit?.id ?? release.revision ?? pipeline.head
  }

  private func gitContainer(_ name: String, script: String, _ variables: [String: String])
    -> JSONValue
  {
    var variables = variables
    variables["URL"] = pipeline.spec.at("source", "url").string
    return buildToolsImage.scriptContainer(
      name, script: script, variables: variables, volumes: [.git, .work])
  }

  private func makeJob(_ step: String, _ containers: [JSONValue]) -> BuildStepJob {
    var job = BuildStepJob(step, containers: containers)
    job.timeoutSeconds = pipeline.spec["timeoutSeconds"]?.int64
    job.gitSecret = pipeline.spec.at("source", "secretName").string
    return job
  }
}
