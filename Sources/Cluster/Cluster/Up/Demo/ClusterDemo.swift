import Base
import ClusterCore
import CommandKit
import EventLoop
import ImageStore
import ImageStoreCore
import JSON
import KubeClient
import Linux
import NodeAgent
import NodeAgentCore
import Objects
import ReconcilerKit
import Registry
import Schemas
import StoreClient

/// A demo on a running cluster. It creates, scales and updates a Deployment, and then shows
/// recovery from the loss of a pod, the active scheduler and the store's leader.
struct ClusterDemo {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  let steps: StepPrinter
  private let runtime: RuntimeClass
  private let namespace: String

  static let timeout = Duration.seconds(30)
  /// The timeout for a failover. A standby takes over only after the killed leader's 10 s lease has
  /// expired.
  static let failoverTimeout = Duration.seconds(30)

  init(plan: ClusterPlan, directory: ClusterDirectory, loop: EventLoop, steps: StepPrinter) {
    self.plan = plan
    self.directory = directory
    self.loop = loop
    self.steps = steps
    let desired = plan.nodeSettings.runtime
    let cannotRunContainers =
      desired == .containers && NodeDirectory(directory.path).containerSupportError() != nil
    runtime = cannotRunContainers ? .process : desired
    // The default Pod Security level of a cluster that root runs forbids host processes elsewhere.
    namespace = cannotRunContainers && Machine.userID == 0 ? "kube-system" : "default"
  }

  func run() async throws {
    let client = try StoreClientFactory(plan: plan, directory: directory, loop: loop).client()
    let access = DirectObjectClient(client: client)
    var timings = Timings()
    try await awaitReadyNodes(access)
    if runtime == .containers { try buildImage() }
    try await deployScaleAndUpdate(access, &timings)
    try await replacePod(access, &timings)
    try await killScheduler(access, &timings)
    timings += try await LeaderFailoverDemo(
      plan: plan, directory: directory, loop: loop, steps: steps
    ).run()
    await client.close()
    steps.printHeading("Timings:")
    printOutput(TextTable.indented.text(timings.rows), terminator: "")
  }

  struct Timings {
    private(set) var rows: [[String]] = []

    mutating func add(_ label: String, _ duration: Duration) {
      rows.append([label, "\(formatSeconds(duration, width: 6)) s"])
    }

    static func += (left: inout Timings, right: Timings) { left.rows += right.rows }
  }

  private func awaitReadyNodes(_ access: DirectObjectClient) async throws {
    try await loop.pollUntil(within: Self.failoverTimeout) {
      CommandError(
        "timed out waiting for the nodes to become Ready",
        advice: "run 'keelson get nodes' for details")
    } _: {
      let nodes = try await access.list(.node, in: nil).objects
      let ready = nodes.filter { $0.node?.isReady == true }.map(\.meta.name)
      return plan.nodes.allSatisfy(ready.contains) ? true : nil
    }
    steps.printStep("nodes", "Ready: \(plan.nodes.joined(separator: ", "))")
  }

  // MARK: - A Deployment

  private func buildImage() throws(ImageError) {
    let (name, programs) = (DemoManifest.image, DemoManifest.programs)
    try ImageDirectory(directory.images).buildImage(ImageReference(name), fromHost: programs)
    steps.printStep(
      "image", "\(name), built from this host's \(programs.joined(separator: " and "))")
  }

  private func manifest(replicas: Int, version: Int) -> DemoManifest {
    DemoManifest(runtime: runtime, replicas: replicas, version: version)
  }

  private func deployScaleAndUpdate(_ access: DirectObjectClient, _ timings: inout Timings)
    async throws
  {
    func rollOut(replicas: Int, version: Int, timedAs label: String) async throws {
      timings.add(label, try await apply(manifest(replicas: replicas, version: version), access))
      try await showPods(access)
    }
    steps.printHeading("Applying a Deployment:\n\n\(manifest(replicas: 4, version: 1).text)")
    try await rollOut(replicas: 4, version: 1, timedAs: "Deployment of 4 pods, from apply to ready")
    steps.printHeading("Scaling the Deployment to 8 replicas:")
    try await rollOut(replicas: 8, version: 1, timedAs: "scaled from 4 pods to 8")
    steps.printHeading("Rolling out version 2, a quarter of the pods at a time:")
    try await rollOut(replicas: 8, version: 2, timedAs: "rolling update of 8 pods")
  }

  /// Applies the manifest and waits until the rollout is complete.
  private func apply(_ manifest: DemoManifest, _ access: DirectObjectClient) async throws
    -> Duration
  {
    let startTime = Machine.now()
    let api = try APIClient(kubeconfig: directory.kubeconfig, loop: loop)
    let path = "/apis/apps/v1/namespaces/\(namespace)/deployments/\(DemoManifest.name)"
    let outcome = try await api.get(path) == nil ? "created" : "configured"
    let documents = try YAMLDocument.documents(in: Bytes(manifest.text))
    try await api.apply(documents.first?.value ?? .null, at: path, manager: "keelson-demo")
    steps.printStep("apply", "deployment.apps/\(DemoManifest.name) \(outcome) in \(namespace)")
    try await awaitRollout(manifest, access)
    let elapsed = Machine.now() - startTime
    steps.printStep(
      "rollout", "\(manifest.replicas) pods are ready after \(formatSeconds(elapsed)) s")
    return elapsed
  }

  /// Waits until the rollout is complete, as defined by `kubectl rollout status`, and the old pods
  /// are deleted.
  private func awaitRollout(_ manifest: DemoManifest, _ access: DirectObjectClient) async throws {
    let key = ObjectKey(.deployment, namespace: namespace, name: DemoManifest.name)
    try await loop.pollUntil(within: Self.timeout) {
      CommandError(
        "timed out waiting for the pods of the demo Deployment to become ready",
        advice: "run 'keelson get pods -o wide' for details")
    } _: { () -> Bool? in
      guard let object = try await access.object(key) else { return nil }
      let status = object.json["status"]
      let desired = Int64(manifest.replicas)
      guard status?["observedGeneration"]?.int64 == object.meta.generation,
        status?["updatedReplicas"]?.int64 == desired, status?["replicas"]?.int64 == desired,
        status?["availableReplicas"]?.int64 == desired
      else { return nil }
      return try await pods(access).count == manifest.replicas ? true : nil
    }
  }

  private func pods(_ access: DirectObjectClient) async throws -> [StoredObject] {
    try await access.list(.pod, in: namespace).objects
      .filter { $0.meta.labels["app"] == DemoManifest.name }
  }

  private func showPods(_ access: DirectObjectClient) async throws {
    let table = ObjectTable(.pod)
    let now = Machine.wallTime()
    var rows = [table.columns.map { $0.name.uppercased() }]
    rows += try await pods(access).map { table.cells(of: $0, now: now) }
    // Show the first five columns and the node.
    printOutput(TextTable.indented.text(rows.map { Array($0.prefix(5)) + [$0[6]] }), terminator: "")
  }

  // MARK: - A deleted pod

  private func replacePod(_ access: DirectObjectClient, _ timings: inout Timings) async throws {
    steps.printHeading("Deleting a pod:")
    let (victim, before, startTime) = try await loop.pollUntil(within: Self.timeout) {
      CommandError(
        "timed out trying to delete a pod of the demo Deployment",
        advice: "run 'keelson get pods' for details")
    } _: { () -> (StoredObject, [StoredObject], Instant)? in
      let before = try await pods(access)
      guard let victim = before.first else { return nil }
      let startTime = Machine.now()
      let deletion = WriteStep([.delete(victim, DeleteOptions(propagation: .background))])
      // The commit fails if the pod's status has changed since the list.
      let isDeleted = try await access.commit(deletion, in: ClusterView([victim]))
      return isDeleted ? (victim, before, startTime) : nil
    }
    steps.printStep("delete", "pod \(victim.meta.name)")
    let known = Set(before.map(\.meta.uid))
    let next = try await loop.pollUntil(within: Self.timeout) {
      CommandError(
        "timed out waiting for the demo Deployment to replace the deleted pod",
        advice: "run 'keelson get pods' for details")
    } _: {
      try await pods(access).first { !known.contains($0.meta.uid) && $0.pod?.isReady == true }
    }
    let elapsed = Machine.now() - startTime
    steps.printStep(
      "pod \(next.meta.name)",
      "replacement is ready on \(next.pod?.node ?? "") after \(formatSeconds(elapsed)) s")
    timings.add("deleted pod replaced", elapsed)
  }

  // MARK: - A lost scheduler

  private func killScheduler(_ access: DirectObjectClient, _ timings: inout Timings) async throws {
    steps.printHeading("Killing the active scheduler and scaling to 10 replicas:")
    let processes = try ClusterProcesses(directory: directory)
    let schedulers = plan.components.filter { $0.role == .scheduler }
    let active = try await loop.pollUntil(within: Self.failoverTimeout) {
      CommandError(
        "timed out waiting for a scheduler to be elected leader",
        advice: "run 'keelson status' for details")
    } _: { () -> (name: String, process: ProcessStatus)? in
      let elections = try await LeaderElections.read(access.client)
      for component in schedulers {
        guard let process = try processes.process(component.name) else { continue }
        if elections.reconcilersLedBy(component, HostProcess(process)).contains("scheduler") {
          return (component.name, process)
        }
      }
      return nil
    }
    try processes.signal(active.process, .kill)
    let killed = Machine.now()
    steps.printStep("kill -9 \(active.process.pid)", "\(active.name), the leader")
    _ = try await apply(manifest(replicas: 10, version: 2), access)
    let elapsed = Machine.now() - killed
    let elections = try await LeaderElections.read(access.client)
    steps.printStep(
      "scheduler",
      "\(elections.leader(of: "scheduler") ?? "none") became the leader after the "
        + "previous leader's lease expired")
    timings.add("pods scheduled after the active scheduler was killed", elapsed)
  }
}
