import Base
import ClusterCore
public import CommandKit
import Crypto
import Daemons
import EventLoop
import Linux
import NodeAgentCore

extension Command {
  public static let initialize = Command(
    "init", summary: "Create a multi-host cluster, with this host as the first host."
  ) {
    .ofInit
  } run: { flags, arguments in
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      onLoop { loop in
        let folder = try ClusterDirectory(clusterPath(values))
        let steps = Steps()
        let start = ClusterStart(folder: folder, loop: loop, wishes: try .none(), steps: steps)
        var plan = try firstPlan(values)
        try start.preflight()
        let lock = try start.takeLock()
        try folder.requireNoCluster()
        try HostPreflight(plan: plan, folder: folder).run(towards: nil)
        if let address = plan.membership?.apiAddress, try await isAnswered(at: address, loop: loop)
        {
          throw CommandError(
            "the address \(address) is already in use",
            advice: "set --api-address to an unused address")
        }
        plan.sharesFolder = try !folder.foreignPaths().isEmpty
        try foundAuthorities(of: plan, in: folder)
        try Files.replace(folder.clusterFile, with: plan.encoded)
        plan = try await start.run(holding: lock)
        try await IngressOption(values)?.fulfil(
          in: StoreAccess(plan: plan, folder: folder, loop: loop), steps: steps)
        steps.heading("Cluster ready in \(seconds(steps.elapsed)) s. To use kubectl:")
        say("  export KUBECONFIG=\(folder.kubeconfig.shellWord)")
        let tokens = Tokens(plan: plan, folder: folder, loop: loop)
        say("\nTo add a worker node, run this on it within 24 hours:")
        say("  " + (try await tokens.joinCommand(roles: .node)))
        say("To add a control plane host (three are recommended), run this within 2 hours:")
        say("  " + (try await tokens.joinCommand(roles: .all)))
        return 0
      }
    }
  }
}

extension FlagSet {
  static var ofInit: FlagSet {
    var flags = FlagSet.ofCluster("keelson init")
    flags.declareHost(roles: "all")
    flags.declare(
      "api-address", .text,
      help: "virtual IP for the API server: an unused address in the control plane hosts' subnet")
    ClusterOptions.declareSettings(in: &flags)
    return flags
  }
}

extension ClusterDirectory {
  func requireNoCluster() throws {
    guard let plan = try ClusterPlan.read(self) else { return }
    guard let host = plan.membership?.host else {
      throw CommandError(
        "\(path) already contains a single-host cluster",
        advice: "to delete that cluster and its data, run 'keelson down --purge'")
    }
    throw CommandError(
      "this host is already in a cluster, under the name \(host.name)",
      advice: "run 'keelson up' to start it, or 'keelson reset' to leave the cluster")
  }
}

private func firstPlan(_ values: FlagValues) throws -> ClusterPlan {
  let wishes = try ClusterOptions(values)
  var plan = ClusterPlan(
    token: "keelson-" + String(Machine.randomWord(), radix: 16), members: [], nodes: [])
  plan.nodeSettings.runtime = .containers
  try wishes.apply(to: &plan)
  wishes.network.apply(to: &plan.network)
  plan.network.isOn = plan.nodeSettings.runtime == .containers
  guard try values.roles().isSuperset(of: [.store, .controlPlane]) else {
    throw BadFlag("--roles: the first host must have the roles store and control-plane")
  }
  let apiAddress = try values.address("api-address")
  var host = try HostPreflight.host(values, towards: apiAddress)
  host.uid = Hex.encode(SecureRandom.bytes(Host.uidLength / 2))
  var membership = try HostPreflight.membership(of: host, in: plan)
  membership.apiAddress = apiAddress
  membership.apiNames = wishes.apiNames ?? []
  plan.place(membership)
  try BalancerFlags.checkPool(of: plan)
  try plan.checkRoutingFamilies()
  return plan
}

/// A host on the link accepts or refuses a connection at once. Nothing is sent on it.
private func isAnswered(at address: IPv4Address, loop: EventLoop) async throws -> Bool {
  do {
    let socket = try Socket.connect(to: SocketAddress(.v4(address.bits), port: Membership.apiPort))
    try await loop.sleep(for: .milliseconds(200))
    try socket.pendingError()
    _ = try socket.peerAddress()
    return true
  } catch let error as Errno {
    return error == .connectionRefused
  }
}

/// CAs that the user has put into `pki` beforehand are used.
private func foundAuthorities(of plan: ClusterPlan, in folder: ClusterDirectory) throws {
  _ = try CertificateUpkeep(
    plan: plan, folder: folder, foundsAuthorities: true, scope: .authorities
  ).run()
  try Files.update(
    folder.clusterKey, to: Bytes(Hex.encode(SecureRandom.bytes(SymmetricKey.byteCount)) + "\n"))
  try SharedAuthorities(of: plan, in: folder, key: try .ofControlHost(in: folder), generation: 1)
    .keep(in: folder)
}
