import Base
import ClusterCore
public import CommandKit
import Cryptography
import Daemons
import EventLoop
import Linux
import NodeAgentCore

extension Command {
  public static let initialize = Command(
    "init", summary: "Create a multi-host cluster, with this host as the first host."
  ) {
    .ofInit
  } runAsync: { values, loop in
    let (directory, steps) = (try ClusterDirectory(clusterPath(values)), StepPrinter())
    let options = try ClusterOptions(values)
    let old = values.boolean("convert") ? try ClusterPlan.readExisting(in: directory) : nil
    if old?.membership != nil { try HostSetup.requireNoCluster(in: try HostFiles(in: directory)) }
    try options.lists.validate(against: old)
    let first = try firstHostPlan(converting: old, options, values)
    let fixedFlags = [
      "pki", "static-pods", "runtime", "cluster-cidr", "service-cidr", "dual-stack",
    ].filter(values.isGiven)
    let shell = HostShell(directory, loop: loop, steps: steps)
    let setup =
      old.map { HostSetup.convert($0, to: first, fixedFlags: fixedFlags) }
      ?? HostSetup.initialize(first)
    let plan = try await shell.run([setup, .file(.readAll)]).files.requirePlan()
    if let ingress = options.ingress { try await shell.run(ingress.apply(in: plan)) }
    func joinCommand(_ roles: HostRoles) async throws -> String {
      "  " + (try await shell.run(JoinTokens.create(in: plan, roles: roles)).contents?.text ?? "")
    }
    if try values.roles() == .store {
      steps.printHeading("Store ready in \(formatSeconds(steps.elapsed)) s.")
      printOutput(
        "Each store host also has the role control-plane, which admits hosts and holds the CAs.")
      printOutput(
        "To add a member (three in all are recommended), run this on its host within 2 hours:")
      printOutput(try await joinCommand(.store))
      return try values.stayInForegroundIfRequested(for: directory)
    }
    steps.printHeading("Cluster ready in \(formatSeconds(steps.elapsed)) s. To use kubectl:")
    printOutput("  export KUBECONFIG=\(directory.kubeconfig.shellWord)")
    printOutput("\nTo add a worker node, run this on it within 24 hours:")
    printOutput(try await joinCommand(.node))
    printOutput("To add a control plane host (three are recommended), run this within 2 hours:")
    printOutput(try await joinCommand(.all))
    return try values.stayInForegroundIfRequested(for: directory)
  }
}

extension FlagSet {
  static var ofInit: FlagSet {
    var flags = FlagSet.forClusterCommand("keelson init")
    flags.declareHostFlags(roles: "all")
    flags.declare(
      "api-address", .text,
      help: "virtual IP for the API server: an unused address in the control plane hosts' subnet")
    flags.declare(
      "convert", .boolean,
      help: "convert the running single-host cluster, and keep its objects, CAs, volumes and "
        + "images; its pods restart")
    flags.declareAsInUp("foreground")
    ClusterOptions.declareSettings(in: &flags)
    return flags
  }
}

/// Returns the plan of a cluster's first host. `old` is the single-host cluster that it continues.
private func firstHostPlan(
  converting old: ClusterPlan?, _ options: ClusterOptions, _ values: FlagValues
) throws -> ClusterPlan {
  var plan = old ?? ClusterPlan(token: "keelson-" + String(Machine.randomUInt64(), radix: 16))
  let (roles, apiAddress) = (try values.roles(), try values.address("api-address"))
  if old == nil {
    guard roles == .store || roles.isSuperset(of: [.store, .controlPlane]) else {
      throw InvalidFlagError("--roles: the first host must have the roles store and control-plane")
    }
    (plan.nodeSettings.runtime, plan.isStoreCluster) = (.containers, roles == .store)
  }
  var host = try HostPreflight.makeHost(values, towards: apiAddress, defaultName: old?.nodes.first)
  host.roles = plan.effectiveRoles(for: roles)
  try options.apply(to: &plan)
  plan.network.isOn = plan.nodeSettings.runtime == .containers
  var membership = try HostPreflight.detectHostMembership(of: host, in: plan)
  (membership.apiAddress, membership.apiNames) = (apiAddress, options.lists[.apiNames].added)
  membership.externalAddress = options.externalAddress
  plan.setMembership(membership)
  try plan.checkAddressPool()
  try plan.checkRoutingFamilies()
  return plan
}
