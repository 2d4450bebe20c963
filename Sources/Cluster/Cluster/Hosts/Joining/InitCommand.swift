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
  } run: { flags, arguments in
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      onLoop { loop in
        let folder = try ClusterDirectory(clusterPath(values))
        let steps = Steps()
        let start = ClusterStart(folder: folder, loop: loop, options: try .none(), steps: steps)
        let plan: ClusterPlan
        if values.boolean("convert") {
          let conversion = try ClusterConversionRunner(start: start)
          try start.preflight()
          plan = try await conversion.run(values, holding: try start.takeLock())
        } else {
          plan = try await createCluster(values, start)
        }
        try await IngressOption(values)?.fulfil(
          in: StoreAccess(plan: plan, folder: folder, loop: loop), steps: steps)
        let tokens = Tokens(plan: plan, folder: folder, loop: loop)
        if try values.roles() == .store {
          steps.heading("Store ready in \(seconds(steps.elapsed)) s.")
          say("This host also has the role control-plane, which admits hosts and holds the CAs.")
          say(
            "To add a member (three in all are recommended), run this on its host within 2 hours:")
          say("  " + (try await tokens.joinCommand(roles: .store)))
          return 0
        }
        steps.heading("Cluster ready in \(seconds(steps.elapsed)) s. To use kubectl:")
        say("  export KUBECONFIG=\(folder.kubeconfig.shellWord)")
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
    flags.declare(
      "convert", .boolean,
      help: "convert the running single-host cluster, and keep its objects, CAs, volumes and "
        + "images; its pods restart")
    ClusterOptions.declareSettings(in: &flags)
    return flags
  }
}

extension SetupPlan {
  init(_ directory: ClusterDirectory) throws {
    self.init(directory: directory.path)
    let present = try ClusterPlan.read(directory)
    (hasCluster, presentName) = (present != nil, present?.membership?.host.name)
    hasJoinSecret = Files.exists(directory.joinSecret)
  }
}

private func createCluster(_ values: FlagValues, _ start: ClusterStart) async throws -> ClusterPlan
{
  let folder = start.folder
  var plan = try firstPlan(values)
  try start.preflight()
  let lock = try start.takeLock()
  let steps = try planned(try SetupPlan(folder).initSteps)
  try HostPreflight(plan: plan, folder: folder).run(towards: nil)
  try await plan.requireUnusedAPIAddress(loop: start.loop)
  plan.sharesFolder = try !folder.foreignPaths().isEmpty
  for step in steps {
    switch step {
    case .deleteJoinFiles:
      try folder.deleteKeys()
      for path in [folder.serversFile, folder.joinSecret] { try Files.removeTree(path) }
    case .createAuthorities: try plan.shareAuthorities(in: folder)
    case .savePlan: try Files.replace(folder.clusterFile, with: plan.encoded)
    }
  }
  return try await start.run(holding: lock)
}

private func firstPlan(_ values: FlagValues) throws -> ClusterPlan {
  var plan = ClusterPlan(
    token: "keelson-" + String(Machine.randomWord(), radix: 16), members: [], nodes: [])
  plan.nodeSettings.runtime = .containers
  _ = try ClusterOptions(values)
  let roles = try values.roles()
  guard roles == .store || roles.isSuperset(of: [.store, .controlPlane]) else {
    throw BadFlag("--roles: the first host must have the roles store and control-plane")
  }
  var host = try HostPreflight.host(values, towards: try values.address("api-address"))
  // Only a control plane host issues and renews certificates.
  host.roles.insert(.controlPlane)
  host.uid = Hex.encode(SecureRandom.bytes(Host.uidLength / 2))
  return try plan.asFirstHost(host, values)
}

extension ClusterPlan {
  /// Returns this plan with the flags of `init`, for the first host of a multi-host cluster.
  func asFirstHost(_ host: Host, _ values: FlagValues) throws -> ClusterPlan {
    let options = try ClusterOptions(values)
    var plan = self
    try options.apply(to: &plan)
    options.network.apply(to: &plan.network)
    plan.network.isOn = plan.nodeSettings.runtime == .containers
    var membership = try HostPreflight.membership(of: host, in: plan)
    membership.apiAddress = try values.address("api-address")
    membership.apiNames = options.apiNames ?? []
    membership.externalAddress = options.externalAddress
    plan.place(membership)
    try BalancerFlags.checkPool(of: plan)
    try plan.checkRoutingFamilies()
    return plan
  }

  func requireUnusedAPIAddress(loop: EventLoop) async throws {
    guard let address = membership?.apiAddress, try await isAnswered(at: address, loop: loop) else {
      return
    }
    throw CommandError(
      "the address \(address) is already in use", advice: "set --api-address to an unused address")
  }

  /// Creates the missing CAs, and encrypts the private keys of all with a new cluster key.
  func shareAuthorities(in folder: ClusterDirectory) throws {
    _ = try CertificateUpkeep(
      plan: self, folder: folder, foundsAuthorities: true, scope: .authorities
    ).run()
    try Files.update(
      folder.clusterKey, to: Bytes(Hex.encode(SecureRandom.bytes(SymmetricKey.byteCount)) + "\n"))
    try SharedAuthorities(of: self, in: folder, key: try .ofControlHost(in: folder), generation: 1)
      .keep(in: folder)
  }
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
