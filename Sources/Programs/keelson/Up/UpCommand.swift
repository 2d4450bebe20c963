import Base
import Linux
import Node
import StoreClient

extension Command {
  static let up = Command(
    "up", aliases: ["start"], summary: "Start a cluster on this host, or what is missing of it."
  ) {
    var flags = FlagSet.ofCluster("keelson up")
    ClusterWishes.declare(in: &flags)
    flags.declare(
      "merge-kubeconfig", .boolean,
      help: "add the cluster to $KUBECONFIG or ~/.kube/config too, and make it kubectl's choice")
    flags.declare(
      "demo", .boolean, help: "show a Deployment through its life, and lost leaders; adds n2")
    flags.declare("pid-file", .text, help: "write the supervisor's pid there, for systemd")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      onLoop { loop in
        let folder = try ClusterFolder(clusterPath(values))
        let steps = Steps()
        let start = ClusterStart(
          folder: folder, loop: loop, wishes: try ClusterWishes(values), steps: steps)
        let users = values.boolean("merge-kubeconfig") ? try KubeconfigFile.users() : nil
        try users?.check()
        let plan = try await start.run()
        if let users {
          steps.done("kubeconfig", try users.merge(Kubeconfig.of(plan, folder: folder)))
        }
        if values.boolean("demo") {
          try await Demo(plan: plan, folder: folder, loop: loop, steps: steps).run()
        }
        steps.heading("Up after \(seconds(steps.elapsed)) s:")
        let view = try await ClusterStatus.read(plan, folder: folder, loop: loop)
        say(view.text, terminator: "")
        say(try hints(plan, folder))
        guard let supervisor = view.supervisor else {
          throw UpFailure(
            "the supervisor ended: nothing that dies is started again",
            advice: "keelson up starts another; see \(folder.log(of: "supervise"))")
        }
        if values.isGiven("pid-file") {
          try write(pid: supervisor.pid, to: values.text("pid-file"))
        }
        return 0
      }
    }
  }

  static let status = Command("status", summary: "Show what of the cluster runs.") {
    .ofCluster("keelson status")
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { _, plan, folder, loop in
      let view = try await ClusterStatus.read(plan, folder: folder, loop: loop)
      say(view.text, terminator: "")
      return view.isHealthy ? 0 : 1
    }
  }

  static let down = Command(
    "down", aliases: ["stop"], summary: "Stop the cluster; its data stays unless --purge."
  ) {
    var flags = FlagSet.ofCluster("keelson down")
    flags.declare("purge", .boolean, help: "remove the folder, with all data and keys")
    return flags
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { values, plan, folder, _ in
      let stop = ClusterStop(plan: plan, folder: folder, steps: Steps())
      try stop.run()
      if values.boolean("purge") { try stop.purge(namedAs: clusterPath(values)) }
      return 0
    }
  }
}

private func write(pid: Int32, to path: String) throws {
  do {
    try Files.replace(path, with: Bytes("\(pid)\n"), mode: 0o644)
  } catch {
    throw UpFailure("the cluster runs, but --pid-file \(path) cannot be written: \(error)")
  }
}

/// Commands to try, as they can be typed here.
private func hints(_ plan: ClusterPlan, _ folder: ClusterFolder) throws -> String {
  let place =
    try folder == ClusterFolder(ClusterFolder.defaultPath)
    ? "" : "KEELSON_DIR=\(shellWord(folder.path)) "
  let program = place + shellWord(try ownName())
  let workload =
    switch plan.nodeSettings.runtime {
    case .containers: "--image=nginx"
    case .process: "--image=none -- sleep 3600"
    }
  let expose =
    plan.network.isOn ? "\n  kubectl expose deployment web --port=80 --type=NodePort" : ""
  return """

    Try:
      export KUBECONFIG=\(shellWord(folder.kubeconfig))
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
      ETCDCTL_API=3 etcdctl --endpoints \(plan.endpoints.joined(separator: ",")) \\
        --cacert \(shellWord(folder.certificate("client-ca"))) \\
        --cert \(shellWord(folder.certificate("clients/root"))) \\
        --key \(shellWord(folder.key("clients/root"))) \\
        get /nodes/ --prefix --keys-only
    """
}

/// Quotes a text where a shell would not take it as one word, letter for letter.
private func shellWord(_ text: String) -> String {
  let isPlain = text.allSatisfy { $0.isLetter || $0.isNumber || "/._-+,:@".contains($0) }
  return isPlain ? text : "'" + text.replacing("'", with: #"'\''"#) + "'"
}

/// How a shell in this folder finds the running program.
private func ownName() throws(Errno) -> String {
  let path = try Machine.executablePath()
  let searched = Machine.environmentValue("PATH") ?? ""
  if Process.find("keelson", path: searched) == path { return "keelson" }
  let here = try Files.linkTarget("/proc/self/cwd") + "/"
  return path.hasPrefix(here) ? "./" + path.dropFirst(here.count) : path
}
