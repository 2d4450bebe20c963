import Base
import Cluster
import CommandKit
import Daemons

/// One section of `keelson help`.
struct CommandGroup {
  let title: String
  /// The commands that are listed with a summary.
  let common: [Command]
  let others: [Command]

  static let all = [
    CommandGroup(
      title: "Cluster", common: [.up, .status, .down, .initialize, .join, .upgrade],
      others: [
        .token, .hosts, .settings, .node, .reset, .fleet, .machine, .certs, .backup, .backups,
        .restore,
      ]),
    CommandGroup(
      title: "Applications", common: [.apply, .get, .delete, .compose, .app],
      others: [
        .plan, .image, .rollout, .pipeline, .demo, .swarmHosts, .service, .stack, .secret, .config,
        .network,
        .volume,
      ]),
    CommandGroup(
      title: "Troubleshooting", common: [.doctor, .why, .history, .logs, .exec, .dashboard],
      others: [.undo, .diff, .blame, .top, .gone, .net]),
    CommandGroup(title: "Store", common: [.store, .reconcile], others: []),
    CommandGroup(
      title: "Other", common: [.addOn, .version], others: [.registry, .completion, .simulate]),
    CommandGroup(
      title: "Components (for a manual setup)", common: [],
      others: [
        .apiServer, .controllerManager, .scheduler, .agent, .proxy, .dns, .monitor, .marathon,
      ]),
  ]

  static let internalCommands: [Command] = [
    .supervise, .hostAgent, .supervisorTemplate, .probeRunner, .offers, .acme,
    .builder,
  ]

  /// The commands to suggest in place of ones that users know from kubectl, Docker, k3s or etcdctl.
  static var substitutes: [String: String] {
    let kubectl = """
      annotate attach auth autoscale cordon cp create debug drain edit \
      explain expose label patch port-forward replace run scale set taint uncordon wait
      """
    let etcdctl = "alarm compact defrag del endpoint lease member put snapshot txn watch"
    var substitutes = [
      "describe": "'keelson why NAME' or 'kubectl describe'", "events": "'keelson get events'",
      "shell": "'keelson exec -it POD -- sh'",
      "etcd-snapshot": "'keelson store snapshot'", "etcdctl": "'keelson store'",
      "kubectl": "kubectl itself (see 'keelson help install')",
      "server": "'keelson up' for one host, or 'keelson init' for several",
      "ps": "'keelson get pods'", "pods": "'keelson get pods'", "ui": "'keelson dashboard'",
      "build": "'keelson image build'", "pull": "'keelson image pull'",
      "push": "'keelson image push'", "restart": "'keelson down', then 'keelson up'",
    ]
    for name in kubectl.split(byte: " ") { substitutes[String(name)] = "'kubectl \(name)'" }
    for name in etcdctl.split(byte: " ") { substitutes[String(name)] = "'keelson store \(name)'" }
    return substitutes
  }
}
