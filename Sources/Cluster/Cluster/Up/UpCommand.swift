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
    .ofUp
  } runAsync: { values, loop in
    let (directory, steps) = (try ClusterDirectory(clusterPath(values)), StepPrinter())
    if values.isGiven("pid-file") { try directory.requireClusterAtBoot() }
    var start = HostStart()
    (start.options, start.change) = (try ClusterOptions(values), try HostChange(values))
    (start.waits, start.restarts) = (!values.boolean("no-wait"), values.boolean("restart"))
    start.origin = values.isGiven("pid-file") ? .service : .command
    start.skipsBackup = values.boolean("skip-backup")
    start.discardedLogPosition = values.nonEmptyText("discard-log-from")
    if !start.options.lists.isEmpty {
      try start.options.lists.validate(against: ClusterPlan.read(directory))
    }
    let userKubeconfig =
      values.boolean("merge-kubeconfig") ? try KubeconfigFile(path: userKubeconfigPath()) : nil
    try userKubeconfig?.requireReadable()
    let ingress = start.options.ingress
    if userKubeconfig != nil || ingress != nil, let plan = try ClusterPlan.read(directory) {
      try plan.requireCAKeys()
    }
    if ingress != nil, !start.waits {
      throw InvalidFlagError("--ingress cannot be combined with --no-wait")
    }
    let server = values.nonEmptyText("server").map(serverName)
    let shell = HostShell(directory, loop: loop, steps: steps)
    let plan = try await shell.run([
      .when(values.boolean("ignore-restore"), HostReconnection.ignoreRestore),
      server.map { HostReconnection.reconnect(to: $0, then: start) } ?? start.steps,
    ]).files.requirePlan()
    if let ingress { try await shell.run(ingress.apply(in: plan)) }
    if let userKubeconfig {
      let kubeconfig = try directory.withFilesLocked {
        try Kubeconfig.makeSelfContained(plan, directory: directory) { try Files.read($0) }
      }
      steps.printStep("kubeconfig", try userKubeconfig.merge(kubeconfig))
    }
    guard start.waits else { return try finishStart(of: directory, values) }
    if values.boolean("demo") {
      try await shell.runDemo(of: plan)
    }
    try await printSummary(of: plan, in: directory, loop: loop, steps: steps)
    return try finishStart(of: directory, values)
  }

  private static func printSummary(
    of plan: ClusterPlan, in directory: ClusterDirectory, loop: EventLoop, steps: StepPrinter
  ) async throws {
    let usesContainers = !plan.nodes.isEmpty && plan.nodeSettings.runtime == .containers
    let failure = usesContainers ? NodeDirectory(directory.path).containerSupportError() : nil
    // Without root, the cluster is complete although it runs only host processes.
    let isRoot = Machine.userID == 0
    let lacksNetwork = isRoot && usesContainers && plan.membership == nil && !plan.network.isOn
    steps.printHeading(
      "Cluster \(failure == nil || !isRoot ? "ready" : "started") in \(formatSeconds(steps.elapsed)) s"
        + (lacksNetwork ? ", without Services and DNS:" : ":"))
    printOutput(
      try await ClusterStatus.read(plan, directory: directory, loop: loop).text, terminator: "")
    if plan.roles.contains(.controlPlane) { printOutput(try commandExamples(plan, directory)) }
    guard let failure else { return }
    printError(
      """

      Warning: containers cannot start: \(failure.message)
      Pods that name an image stay Pending\(isRoot ? " until you fix this and run 'keelson up' again" : "").
      To run their commands directly on this host instead, without their images and without \
      isolation, run 'keelson up --runtime process'.
      """)
  }

  public static let down = Command(
    "down", aliases: ["stop"], summary: "Stop the cluster; keep its data unless --purge is given."
  ) {
    var flags = FlagSet.forClusterCommand("keelson down")
    ClusterPurge.declareFlags(
      in: &flags,
      purgeHelp: "also delete the cluster, with its store data, keys and volumes; backups are kept")
    flags.declareGracePeriodForPods(noHooksWith: "0s or --purge")
    return flags
  } runOnCluster: { values, plan, directory, loop in
    let purges = try ClusterPurge.isRequested(by: values)
    if purges, plan.membership != nil {
      throw CommandError(
        "cannot use --purge on a host that is part of a multi-host cluster",
        advice: "run 'keelson reset' to remove this host from the cluster")
    }
    let shell = HostShell(directory, loop: loop)
    shell.values = values
    let stopPods = try HostStop(plan).pods(values)
    try await shell.run(
      purges
        ? [
          .data(.confirmPurge(plan)), HostStop(plan).steps, .data(.purge),
          .setClusterCreatedMarker(false),
        ] : [stopPods, HostStop(plan).steps])
    return 0
  }
}

extension FlagSet {
  /// Declares flags that have the same meaning as in `keelson up`.
  mutating func declareAsInUp(_ names: String...) {
    let shared = Self.ofUp.flags
    for flag in names.flatMap({ name in shared.filter { $0.name == name } }) {
      declare(flag.name, flag.kind, default: flag.defaultText, help: flag.help)
    }
  }

  fileprivate static var ofUp: FlagSet {
    var flags = FlagSet.forClusterCommand("keelson up")
    ClusterOptions.declare(in: &flags)
    HostChange.declare(in: &flags)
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
    flags.declare("skip-backup", .boolean, help: "do not take a backup before a new version starts")
    flags.declare(
      "server", .text,
      help: "address of a control plane host from which to get the cluster's current servers, "
        + "for example after 'keelson restore' on that host")
    flags.declare(
      "ignore-restore", .boolean,
      help: "start with this host's own data although the cluster was restored on another host")
    flags.declare(
      "foreground", .boolean,
      help: "keep running after the start, and stop the cluster on SIGTERM or SIGINT, as the main "
        + "process of a container does")
    flags.declare(
      "pid-file", .text,
      help: "file in which to write the PID of the cluster supervisor (the process that "
        + "starts and restarts the components), for systemd's PIDFile=")
    return flags
  }
}

/// Returns the host of an address. Users of kubeadm and k3s give the API server's port or its URL.
func serverName(in address: String) -> String {
  String(address.trimmingPrefix("https://").prefix { $0 != ":" && $0 != "/" })
}

/// Writes `--pid-file`, stays in the foreground if requested, and returns the exit code of `up`.
func finishStart(of directory: ClusterDirectory, _ values: FlagValues) throws -> Int32 {
  guard let pid = try ClusterProcesses(directory: directory).supervisor()?.pid else {
    throw CommandError(
      "the cluster supervisor exited, so failed processes will not be restarted",
      advice: "run 'keelson up' to restart it; see \(directory.logFile(of: "supervise"))")
  }
  if values.isGiven("pid-file") {
    SystemdUnitCgroup.adoptProcesses(clusterOf: pid)
    let path = values.text("pid-file")
    try CommandError.withContext("the cluster is running, but --pid-file \(path) cannot be written")
    {
      try Files.replace(path, with: Bytes("\(pid)\n"), mode: 0o644)
    }
  }
  return try values.stayInForegroundIfRequested(for: directory)
}

/// Returns example commands that work on this host.
private func commandExamples(_ plan: ClusterPlan, _ directory: ClusterDirectory) throws -> String {
  let program = try keelsonCommandPrefix(for: directory)
  let runsImages = plan.nodeSettings.runtime == .containers && Machine.userID == 0
  let workload = runsImages ? "--image=nginx" : "--image=none -- sleep 3600"
  let expose =
    plan.network.isOn ? "\n  kubectl expose deployment web --port=80 --type=NodePort" : ""
  return """

    Try:
      export KUBECONFIG=\(directory.kubeconfig.shellWord)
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
    \(etcdctlCommand("get /nodes/ --prefix --keys-only", plan, directory))
    """
}

/// Returns the shell words that run this program on the cluster in `directory`.
func keelsonCommandPrefix(for directory: ClusterDirectory) throws(Errno) -> String {
  let isDefault = try directory == ClusterDirectory(ClusterDirectory.defaultPath)
  return try (isDefault ? "" : "KEELSON_DIR=\(directory.path.shellWord) ")
    + executableName().shellWord
}

/// Returns an indented etcdctl command line that connects as the store's administrator.
func etcdctlCommand(_ arguments: String, _ plan: ClusterPlan, _ directory: ClusterDirectory)
  -> String
{
  """
    ETCDCTL_API=3 etcdctl --endpoints \(plan.endpoints.joined(separator: ",")) \\
      --cacert \(plan.caBundlePath(.storeClients, in: directory).shellWord) \\
      --cert \(directory.certificateFile(LeafCertificateSpec.root.name).shellWord) \\
      --key \(directory.privateKeyFile(LeafCertificateSpec.root.name).shellWord) \\
      \(arguments)
  """
}

/// Returns the name or path by which a shell in the working directory can run this program.
private func executableName() throws(Errno) -> String {
  let path = try Machine.executablePath()
  let searchPath = Machine.environmentValue("PATH") ?? ""
  if Process.findExecutable("keelson", path: searchPath) == path { return "keelson" }
  let workingDirectory = try Files.linkTarget("/proc/self/cwd") + "/"
  return path.hasPrefix(workingDirectory) ? "./" + path.dropFirst(workingDirectory.count) : path
}
