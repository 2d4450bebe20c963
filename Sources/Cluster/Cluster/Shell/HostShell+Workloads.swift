import AddOnBundles
import Base
import ClusterCore
import CommandKit
import Cryptography
import HTTP
import ImageStore
import ImageStoreCore
import JSON
import KubeClient
import KubeClientCore
import Linux
import NodeAgent
import NodeAgentCore
import Objects
import Schemas
import Transport

extension HostShell {
  func perform(_ effect: WorkloadEffect, _ state: inout HostState) async throws {
    switch effect {
    case .get(let path): state.response = try await api().get(path) ?? .null
    case .list(let path): state.response = .array(try await api().list(path))
    case .create(let object, let path): try await api().create(object, in: path)
    case .apply(let object, let path, let manager):
      try await api().apply(object, at: path, manager: manager)
    case .patch(let path, let patch): try await api().patch(path, merging: patch)
    case .delete(let path): try await api().delete(path)
    case .findRemainingObject(let name):
      state.response = .optionalString(try await api().describeRemainingObject(ofNamespace: name))
    case .probe(let target, let trustedFile, let timeout):
      state.readiness = await probe(target, trusting: trustedFile, timeout: timeout)
    case .showPods(let pods):
      let table = ObjectTable(.pod)
      let rows =
        [table.columns.map { $0.name.uppercased() }]
        + pods.map { table.cells(of: $0, now: state.now) }
      // Show the first five columns and the node.
      show(.output(TextTable.indented.text(rows.map { Array($0.prefix(5)) + [$0[6]] })))
    case .ssh(let ssh, let destination, let command, let input, let timeout):
      let process = ProcessSpecification(ssh[0], ssh.dropFirst() + ["--", destination, command])
      state.contents = try runSSH(process, to: destination, input: input, timeout: timeout)
    case .buildImage(let name, let programs):
      state.workloads.imageDigest = try ImageDirectory(directory.images)
        .buildImage(ImageReference(name), fromHost: programs).digest.description
    case .requirePrograms(let programs): try requirePrograms(programs)
    case .readInstallation(let files):
      state.workloads.installation = try files.readInstallation() ?? files.newInstallation()
    case .install(let files, let installation, let bundle):
      try files.install(installation, bundle: bundle)
    case .cleanUp(let cleanup): try await api().perform(cleanup)
    case .removeImages(let files): try files.removeImages()
    case .removeFiles(let files, let purges): try files.removeFiles(purges: purges)
    }
  }

  private func api() throws -> APIClient {
    let client = try apiClient ?? APIClient(kubeconfig: directory.kubeconfig, loop: loop)
    apiClient = client
    return client
  }

  private func probe(_ target: String, trusting trustedFile: String?, timeout: Duration) async
    -> ProcessReadiness
  {
    do {
      let tls = try trustedFile.map {
        try TLSContext(.client(trustedFile: $0, protocols: ["http/1.1"]))
      }
      let response =
        target.hasPrefix(bytes: "/")
        ? try await api().send("GET", target, timeout: timeout)
        : try await HTTPClient(loop: loop, settings: ChannelSettings(tls: tls))
          .send("GET", URL(target), timeout: timeout)
      return response.status == .ok
        ? .ready : .notReady("\(target) returned HTTP \(response.status.rawValue)")
    } catch {
      let problem = "the health check at \(target) failed: \(error)"
      switch error as? HTTPClientError {
      case .unreachable?, .timedOut?: return .unreachable(problem)
      default: return .notReady(problem)
      }
    }
  }

  /// An error includes the last lines of standard error.
  private func runSSH(
    _ process: ProcessSpecification, to destination: String, input: Bytes, timeout: Duration
  ) throws -> Bytes {
    let run: SubprocessResult
    do { run = try SubprocessResult(process, input: input, timeout: timeout) } catch {
      throw CommandError(error.message)
    }
    guard !run.hasSucceeded else { return run.output }
    let lines = run.errors.text.split(whereSeparator: \.isNewline).suffix(12).map { "\n  | \($0)" }
    throw CommandError("ssh \(destination) exited with code \(run.exit.shellCode)" + lines.joined())
  }

  private func requirePrograms(_ programs: [AddOn.PackagedHostProgram]) throws {
    let searchPath = (Machine.environmentValue("PATH") ?? "") + ":/usr/bin:/usr/sbin"
    let missing = programs.filter { Process.findExecutable($0.name, path: searchPath) == nil }
    guard missing.isEmpty else {
      throw CommandError(
        "required programs not found: \(missing.map(\.name).joined(separator: ", "))",
        advice: "run 'apt-get install -y \(missing.map(\.package).joined(separator: " "))'")
    }
  }

  func runDemo(of plan: ClusterPlan) async throws {
    let lacksContainers =
      plan.nodeSettings.runtime == .containers
      && NodeDirectory(directory.path).containerSupportError() != nil
    try await run(
      .decide { ClusterDemo(plan, lacksContainers: lacksContainers, on: $0.system).steps })
  }
}
