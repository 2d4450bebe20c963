import Base
import ClusterCore
public import CommandKit
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore
import StoreClient

extension Command {
  public static let up = Command(
    "up", aliases: ["start"],
    summary: "Start a cluster on this host, or restart its stopped components."
  ) {
    var flags = FlagSet.ofCluster("keelson up")
    ClusterOptions.declare(in: &flags)
    HostChangeOptions.declare(in: &flags)
    flags.declare(
      "merge-kubeconfig", .boolean,
      help: "also add the cluster to $KUBECONFIG or ~/.kube/config as the current context")
    flags.declare(
      "demo", .boolean,
      help: "run a demo of scaling, a rolling update and leader failover; adds a second node")
    flags.declare(
      "no-wait", .boolean,
      help: "start the cluster in the background and do not wait for it to be ready")
    flags.declare(
      "restart", .boolean,
      help: "also restart the components that are running, one at a time; pods keep running")
    flags.declare(
      "discard-log-from", .text,
      help: "recover the store's only member from a damaged log, and lose all writes after the "
        + "damage; the value is shown in the member's error")
    flags.declare(
      "force-new-cluster", .boolean,
      help: "recover from quorum loss: restart the store (Keelson's etcd) with only the member "
        + "on this host; use only if the other members are permanently lost")
    flags.declareServer()
    flags.declare(
      "ignore-restore", .boolean,
      help: "start with this host's own data although the cluster was restored on another host")
    flags.declare(
      "pid-file", .text,
      help: "file in which to write the PID of the cluster supervisor (the process that "
        + "starts and restarts the components), for systemd's PIDFile=")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      onLoop { loop in
        let folder = try ClusterDirectory(clusterPath(values))
        let steps = Steps()
        if values.isGiven("pid-file") { try folder.requireClusterAtBoot() }
        var start = ClusterStart(
          folder: folder, loop: loop, options: try ClusterOptions(values), steps: steps,
          waits: !values.boolean("no-wait"), forcesNewCluster: values.boolean("force-new-cluster"),
          discardedLogPosition: values.givenText("discard-log-from"),
          restarts: values.boolean("restart"), isServiceStart: values.isGiven("pid-file"),
          change: try HostChangeOptions(values))
        let users =
          values.boolean("merge-kubeconfig") ? try KubeconfigFile(path: userKubeconfigPath()) : nil
        try users?.check()
        let ingress = start.options.ingress
        if users != nil || ingress != nil, let plan = try ClusterPlan.read(folder),
          !plan.isStoreOnly
        {
          try plan.requireControlPlane()
        }
        if ingress != nil, !start.waits {
          throw BadFlag("--ingress cannot be combined with --no-wait")
        }
        if values.boolean("ignore-restore") { try folder.ignoreRestore() }
        try await Reconnection(directory: folder, loop: loop).run(values, start: &start)
        let plan = try await start.run()
        try await ingress?.fulfil(in: .init(plan: plan, folder: folder, loop: loop), steps: steps)
        if let users {
          let kubeconfig = try folder.withFilesLocked { try Kubeconfig.of(plan, folder: folder) }
          steps.done("kubeconfig", try users.merge(kubeconfig))
        }
        guard start.waits else { return try recordSupervisor(of: folder, values) }
        if values.boolean("demo") {
          try await Demo(plan: plan, folder: folder, loop: loop, steps: steps).run()
        }
        try await printSummary(of: plan, in: folder, loop: loop, steps: steps)
        return try recordSupervisor(of: folder, values)
      }
    }
  }

  private static func printSummary(
    of plan: ClusterPlan, in directory: ClusterDirectory, loop: EventLoop, steps: Steps
  ) async throws {
    let usesContainers = !plan.nodes.isEmpty && plan.nodeSettings.runtime == .containers
    let failure = usesContainers ? NodeDirectory(directory.path).obstacleToContainers() : nil
    steps.heading("Cluster \(failure == nil ? "ready" : "started") in \(seconds(steps.elapsed)) s:")
    say(try await ClusterStatus.read(plan, folder: directory, loop: loop).text, terminator: "")
    if plan.roles.contains(.controlPlane) { say(try hints(plan, directory)) }
    guard let failure else { return }
    complain(
      """

      Warning: containers cannot start: \(failure.message)
      Pods that name an image stay Pending until you fix this and run 'keelson up' again.
      To run their commands directly on this host instead, without their images and without \
      isolation, run 'keelson up --runtime process'.
      """)
  }

  public static let down = Command(
    "down", aliases: ["stop"], summary: "Stop the cluster; keep its data unless --purge is given."
  ) {
    var flags = FlagSet.ofCluster("keelson down")
    flags.declare(
      "purge", .boolean,
      help: "also delete the cluster directory, including the store's data, keys and volumes")
    flags.declare(
      "grace-period", .duration, default: GracefulStop.gracePeriodDefault,
      help: "maximum termination grace period for pods; with 0s or --purge, they get no preStop "
        + "hook and at most 10s")
    return flags
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { values, plan, folder, loop in
      if values.boolean("purge"), plan.membership != nil {
        throw CommandError(
          "cannot use --purge on a host that is part of a multi-host cluster",
          advice: "run 'keelson reset' to remove this host from the cluster")
      }
      guard values.duration("grace-period") >= .zero else {
        throw CommandError("--grace-period is negative", advice: "use a duration such as 30s")
      }
      let stop = ClusterStop(plan: plan, folder: folder, steps: Steps())
      if !values.boolean("purge") {
        try await GracefulStop(plan: plan, directory: folder, loop: loop)
          .run(gracePeriod: values.duration("grace-period"), steps: stop.steps)
      }
      try stop.run()
      guard values.boolean("purge") else { return 0 }
      try stop.purge(namedAs: clusterPath(values))
      folder.setUsed(false)
      return 0
    }
  }
}

/// Writes `--pid-file`, and returns the exit code of `up`.
func recordSupervisor(of folder: ClusterDirectory, _ values: FlagValues) throws -> Int32 {
  guard let pid = try ClusterProcesses(folder: folder).supervisor()?.pid else {
    throw CommandError(
      "the cluster supervisor exited, so failed processes will not be restarted",
      advice: "run 'keelson up' to restart it; see \(folder.log(of: "supervise"))")
  }
  guard values.isGiven("pid-file") else { return 0 }
  ServiceCgroup.adopt(clusterOf: pid)
  let path = values.text("pid-file")
  do {
    try Files.replace(path, with: Bytes("\(pid)\n"), mode: 0o644)
    return 0
  } catch {
    throw CommandError("the cluster is running, but --pid-file \(path) cannot be written: \(error)")
  }
}

/// Commands to try, as they can be typed here.
private func hints(_ plan: ClusterPlan, _ folder: ClusterDirectory) throws -> String {
  let program = try programCommand(for: folder)
  let workload =
    switch plan.nodeSettings.runtime {
    case .containers: "--image=nginx"
    case .process: "--image=none -- sleep 3600"
    }
  let expose =
    plan.network.isOn ? "\n  kubectl expose deployment web --port=80 --type=NodePort" : ""
  return """

    Try:
      export KUBECONFIG=\(folder.kubeconfig.shellWord)
      kubectl get nodes
      kubectl create deployment web --replicas=3 \(workload)
      kubectl get pods -o wide
      kubectl logs deployment/web\(expose)
    or without kubectl:
      \(program) get pods -o wide
      \(program) apply -f manifest.yaml
      \(program) store get /nodes/ --prefix --keys-only
      \(program) status
      \(program) down
    or with etcdctl (package etcd-client):
    \(etcdctlCommand("get /nodes/ --prefix --keys-only", plan, folder))
    """
}

/// Returns the shell words that run this program on the cluster in `folder`.
func programCommand(for folder: ClusterDirectory) throws(Errno) -> String {
  let isDefault = try folder == ClusterDirectory(ClusterDirectory.defaultPath)
  return try (isDefault ? "" : "KEELSON_DIR=\(folder.path.shellWord) ") + ownName().shellWord
}

/// Returns an indented etcdctl command line that connects as the store's administrator.
func etcdctlCommand(_ arguments: String, _ plan: ClusterPlan, _ folder: ClusterDirectory) -> String
{
  """
    ETCDCTL_API=3 etcdctl --endpoints \(plan.endpoints.joined(separator: ",")) \\
      --cacert \(plan.trusted(.storeClients, in: folder).shellWord) \\
      --cert \(folder.certificate(Leaf.root.name).shellWord) \\
      --key \(folder.key(Leaf.root.name).shellWord) \\
      \(arguments)
  """
}

/// How a shell in this folder finds the running program.
private func ownName() throws(Errno) -> String {
  let path = try Machine.executablePath()
  let searched = Machine.environmentValue("PATH") ?? ""
  if Process.find("keelson", path: searched) == path { return "keelson" }
  let here = try Files.linkTarget("/proc/self/cwd") + "/"
  return path.hasPrefix(here) ? "./" + path.dropFirst(here.count) : path
}
