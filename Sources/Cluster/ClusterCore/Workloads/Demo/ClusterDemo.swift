import AddOnBundles
import Base
import EtcdAPI
import JSON
import KubeClientCore
import NodeAgentCore
import Objects
import ReconcilerKit

/// A demo on a running cluster. It creates, scales and updates a Deployment, and then shows
/// recovery from the loss of a pod, the active scheduler and the store's leader.
public struct ClusterDemo: Sendable {
  let plan: ClusterPlan
  let runtime: RuntimeClass
  private let namespace: String

  static let name = "demo"
  static let image = "keelson-demo:1"
  /// It covers a failover, in which a standby waits until the killed leader's 10 s lease expires.
  private static let timeout = Duration.seconds(30)

  /// `lacksContainers` means that the plan asks for containers, but this host cannot run them.
  public init(_ plan: ClusterPlan, lacksContainers: Bool, on system: HostSystem) {
    self.plan = plan
    runtime = lacksContainers ? .process : plan.nodeSettings.runtime
    // The default Pod Security level of a cluster that root runs forbids host processes elsewhere.
    namespace = lacksContainers && system.isRoot ? "kube-system" : "default"
  }

  public var steps: HostStep {
    let buildImage: HostStep = [
      .workloads(.buildImage(Self.image, programs: ["sh", "sleep"])),
      .report("image", "\(Self.image), built from this host's sh and sleep"),
    ]
    let demo: HostStep = [
      awaitReadyNodes, .when(runtime == .containers, buildImage),
      .heading("Applying a Deployment:\n\n\(manifest(replicas: 4, version: 1))"),
      rollOut(replicas: 4, version: 1, timedAs: "Deployment of 4 pods, from apply to ready"),
      .heading("Scaling the Deployment to 8 replicas:"),
      rollOut(replicas: 8, version: 1, timedAs: "scaled from 4 pods to 8"),
      .heading("Rolling out version 2, a quarter of the pods at a time:"),
      rollOut(replicas: 8, version: 2, timedAs: "rolling update of 8 pods"),
      .heading("Deleting a pod:"), replacePod,
      .heading("Killing the active scheduler and scaling to 10 replicas:"), killScheduler,
      .when(plan.members.count >= 3, killStoreLeader), .heading("Timings:"),
    ]
    return .withStore(of: plan, demo).then {
      .output(TextTable.indented.text($0.workloads.timings))
    }
  }

  /// Runs a step, and decides from how long it took.
  func timing(_ step: HostStep, _ decide: @escaping @Sendable (Duration) -> HostStep) -> HostStep {
    .decide { host in
      let start = host.clock.instant
      return step.then { decide($0.clock.instant - start) }
    }
  }

  func record(_ time: Duration, as label: String) -> HostStep {
    .update { $0.workloads.timings.append([label, "\(formatSeconds(time, width: 6)) s"]) }
  }

  /// Repeats an observation until `next` returns a step, and runs that step.
  private func wait(
    for subject: String, see command: String, observing observe: HostStep,
    _ next: @escaping @Sendable (HostState) -> HostStep?
  ) -> HostStep {
    observe.repeating(within: Self.timeout) {
      next($0) == nil ? subject : nil
    } orElse: {
      throw CommandError(
        "timed out waiting for \($0)", advice: "run 'keelson \(command)' for details")
    }.then { next($0) ?? [] }
  }

  private var awaitReadyNodes: HostStep {
    wait(
      for: "the nodes to become Ready", see: "get nodes", observing: .store(.listObjects([.node]))
    ) { host in
      let ready = host.store.objects.objects(.node).filter { $0.node?.isReady == true }
      guard plan.nodes.allSatisfy(ready.map(\.meta.name).contains) else { return nil }
      return .report("nodes", "Ready: \(plan.nodes.joined(separator: ", "))")
    }
  }

  // MARK: - A Deployment

  private var deployment: APIObjectReference {
    APIObjectReference("apps/v1", "Deployment", namespace: namespace, name: Self.name)
  }

  private var readObjects: HostStep { .store(.listObjects([.deployment, .pod])) }

  private func pods(in host: HostState) -> [StoredObject] {
    host.store.objects.objects(.pod, in: namespace).filter { $0.meta.labels["app"] == Self.name }
  }

  private func rollOut(replicas: Int, version: Int, timedAs label: String) -> HostStep {
    timing(apply(replicas: replicas, version: version)) { record($0, as: label) }
      .then { .workloads(.showPods(pods(in: $0))) }
  }

  /// Applies the manifest, and waits until the rollout is complete and the old pods are deleted.
  private func apply(replicas: Int, version: Int) -> HostStep {
    let apply = HostStep.get(deployment.path) { existing in
      let text = Bytes(manifest(replicas: replicas, version: version))
      let object = try YAMLDocument.documents(in: text).first?.value ?? .null
      let outcome = existing.isNull ? "created" : "configured"
      return [
        .workloads(.apply(object, at: deployment.path, manager: "keelson-demo")),
        .report("apply", "deployment.apps/\(Self.name) \(outcome) in \(namespace)"),
      ]
    }
    let rollout = wait(
      for: "the pods of the demo Deployment to become ready", see: "get pods -o wide",
      observing: readObjects
    ) { host in
      let object = host.store.objects[ObjectKey(.deployment, namespace: namespace, name: Self.name)]
      let isRolledOut = deployment.unhealthyReason(of: object.map { .object($0.json) }) == nil
      return isRolledOut && pods(in: host).count == replicas ? HostStep.sequence([]) : nil
    }
    return timing([apply, rollout]) {
      .report("rollout", "\(replicas) pods are ready after \(formatSeconds($0)) s")
    }
  }

  // MARK: - Failures

  private var replacePod: HostStep {
    .decide { host in
      let (old, start) = (pods(in: host).map(\.meta), host.clock.instant)
      guard let victim = old.first?.name else { return [] }
      let replacement = wait(
        for: "the demo Deployment to replace the deleted pod", see: "get pods",
        observing: readObjects
      ) { host in
        let new = pods(in: host).filter { !old.map(\.uid).contains($0.meta.uid) }
        guard let pod = new.first(where: { $0.pod?.isReady == true }) else { return nil }
        let time = host.clock.instant - start
        let text = "replacement is ready on \(pod.pod?.node ?? "") after \(formatSeconds(time)) s"
        return [.report("pod \(pod.meta.name)", text), record(time, as: "deleted pod replaced")]
      }
      return [
        .workloads(.delete("/api/v1/namespaces/\(namespace)/pods/\(victim)")),
        .report("delete", "pod \(victim)"), replacement,
      ]
    }
  }

  private var killScheduler: HostStep {
    let schedulers = plan.components.filter { $0.role == .scheduler }
    let readElections = HostStep.store(.read(LeaderElections.request))
    let kill = wait(
      for: "a scheduler to be elected leader", see: "status",
      observing: [readElections, .process(.read(schedulers.map(\.name)))]
    ) { host in
      let elections = LeaderElections(host.store.range.kvs)
      for scheduler in schedulers {
        guard let process = host.processes[scheduler.name],
          elections.reconcilersLedBy(scheduler, process).contains("scheduler")
        else { continue }
        return killLeader(process, scheduler.name)
      }
      return nil
    }
    let scale = timing(apply(replicas: 10, version: 2)) {
      record($0, as: "pods scheduled after the active scheduler was killed")
    }
    let report = readElections.then {
      let leader = LeaderElections($0.store.range.kvs).leader(of: "scheduler") ?? "none"
      return .report(
        "scheduler", "\(leader) became the leader after the previous leader's lease expired")
    }
    return [kill, scale, report]
  }

  func killLeader(_ process: HostProcess, _ name: String) -> HostStep {
    [.process(.signal(process, .kill)), .report("kill -9 \(process.pid)", "\(name), the leader")]
  }
}
