import Base
import ClusterCore
public import CommandKit
import Linux
import NodeAgentCore
import StoreClient

extension Command {
  public static let up = Command(
    "up", aliases: ["start"], summary: "Start a cluster on this host, or what is missing of it."
  ) {
    var flags = FlagSet.ofCluster("keelson up")
    ClusterOptions.declare(in: &flags)
    flags.declare(
      "merge-kubeconfig", .boolean,
      help: "add the cluster to $KUBECONFIG or ~/.kube/config too, and make it kubectl's choice")
    flags.declare(
      "demo", .boolean, help: "show a Deployment through its life, and lost leaders; adds n2")
    flags.declare(
      "no-wait", .boolean, help: "return once the supervisor runs, before anything is ready")
    flags.declare(
      "force-new-cluster", .boolean,
      help: "go on with this host's member alone, where the others are lost for good")
    flags.declare("pid-file", .text, help: "write the supervisor's pid there, for systemd")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      onLoop { loop in
        let folder = try ClusterDirectory(clusterPath(values))
        let steps = Steps()
        let start = ClusterStart(
          folder: folder, loop: loop, wishes: try ClusterOptions(values), steps: steps,
          waits: !values.boolean("no-wait"), forcesNewCluster: values.boolean("force-new-cluster"))
        let users =
          values.boolean("merge-kubeconfig") ? try KubeconfigFile(path: userKubeconfigPath()) : nil
        try users?.check()
        let ingress = start.wishes.ingress
        if users != nil || ingress != nil, let plan = try ClusterPlan.read(folder),
          !plan.isStoreOnly
        {
          try plan.requireControlPlane()
        }
        if ingress != nil, !start.waits { throw BadFlag("--ingress cannot go with --no-wait") }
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
        steps.heading("Up after \(seconds(steps.elapsed)) s:")
        let view = try await ClusterStatus.read(plan, folder: folder, loop: loop)
        say(view.text, terminator: "")
        if plan.roles.contains(.controlPlane) { say(try hints(plan, folder)) }
        return try recordSupervisor(of: folder, values)
      }
    }
  }

  public static let status = Command("status", summary: "Show what of the cluster runs.") {
    .ofCluster("keelson status")
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { _, plan, folder, loop in
      func read() async throws -> ClusterStatus {
        try await ClusterStatus.read(plan, folder: folder, loop: loop)
      }
      let replacement = ProcessReplacement(plan: plan, folder: folder, loop: loop)
      let view =
        plan.membership == nil
        ? try await read() : try await replacement.betweenReplacements(patience: .seconds(5), read)
      say(view.text, terminator: "")
      return view.isHealthy ? 0 : 1
    }
  }

  public static let down = Command(
    "down", aliases: ["stop"], summary: "Stop the cluster; its data stays unless --purge."
  ) {
    var flags = FlagSet.ofCluster("keelson down")
    flags.declare("purge", .boolean, help: "delete the directory, with the store, keys and volumes")
    return flags
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { values, plan, folder, _ in
      if values.boolean("purge"), plan.membership != nil {
        throw CommandError(
          "the other hosts would go on counting on this one", advice: "keelson reset tells them")
      }
      let stop = ClusterStop(plan: plan, folder: folder, steps: Steps())
      try stop.run()
      if values.boolean("purge") { try stop.purge(namedAs: clusterPath(values)) }
      return 0
    }
  }
}

/// Writes `--pid-file`, and returns the exit code of `up`.
func recordSupervisor(of folder: ClusterDirectory, _ values: FlagValues) throws -> Int32 {
  guard let pid = try ClusterProcesses(folder: folder).supervisor()?.pid else {
    throw CommandError(
      "the supervisor ended: nothing that dies is started again",
      advice: "keelson up starts another; see \(folder.log(of: "supervise"))")
  }
  guard values.isGiven("pid-file") else { return 0 }
  let path = values.text("pid-file")
  do {
    try Files.replace(path, with: Bytes("\(pid)\n"), mode: 0o644)
    return 0
  } catch {
    throw CommandError("the cluster runs, but --pid-file \(path) cannot be written: \(error)")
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
    or with etcd's own client (package etcd-client):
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
