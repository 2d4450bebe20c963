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
    let directory = try ClusterDirectory(clusterPath(values))
    let steps = StepPrinter()
    let start = ClusterStarter(
      directory: directory, loop: loop, options: try .empty(), steps: steps)
    let plan: ClusterPlan
    if values.boolean("convert") {
      let conversion = try ClusterConversionRunner(start: start)
      try start.runPreflightChecks()
      plan = try await conversion.run(values, holding: try start.acquireLock())
    } else {
      plan = try await createCluster(values, start)
    }
    try await IngressOption(values)?.apply(
      in: StoreClientFactory(plan: plan, directory: directory, loop: loop), steps: steps)
    let tokens = JoinTokenIssuer(plan: plan, directory: directory, loop: loop)
    if try values.roles() == .store {
      steps.printHeading("Store ready in \(formatSeconds(steps.elapsed)) s.")
      printOutput(
        "This host also has the role control-plane, which admits hosts and holds the CAs.")
      printOutput(
        "To add a member (three in all are recommended), run this on its host within 2 hours:")
      printOutput("  " + (try await tokens.createJoinCommand(roles: .store)))
      return 0
    }
    steps.printHeading("Cluster ready in \(formatSeconds(steps.elapsed)) s. To use kubectl:")
    printOutput("  export KUBECONFIG=\(directory.kubeconfig.shellWord)")
    printOutput("\nTo add a worker node, run this on it within 24 hours:")
    printOutput("  " + (try await tokens.createJoinCommand(roles: .node)))
    printOutput("To add a control plane host (three are recommended), run this within 2 hours:")
    printOutput("  " + (try await tokens.createJoinCommand(roles: .all)))
    return 0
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
    ClusterOptions.declareSettings(in: &flags)
    return flags
  }
}

extension HostSetupPlan {
  init(_ directory: ClusterDirectory) throws {
    self.init(directory: directory.path)
    let existing = try ClusterPlan.read(directory)
    (hasCluster, existingHostName) = (existing != nil, existing?.membership?.host.name)
    hasJoinSecret = Files.exists(directory.joinSecret)
  }
}

private func createCluster(_ values: FlagValues, _ start: ClusterStarter) async throws
  -> ClusterPlan
{
  let directory = start.directory
  let plan = try initialPlan(values)
  try start.runPreflightChecks()
  let lock = try start.acquireLock()
  let steps = try withCommandErrors(try HostSetupPlan(directory).initSteps)
  try HostPreflight(plan: plan, directory: directory).run(towards: nil)
  try await plan.requireUnusedAPIAddress(loop: start.loop)
  for step in steps {
    switch step {
    case .deleteJoinFiles:
      try directory.deleteKeys()
      for path in [directory.serversFile, directory.joinSecret] { try Files.removeTree(path) }
    case .createCAs: try plan.createSharedCAs(in: directory)
    case .savePlan: try Files.replace(directory.clusterFile, with: plan.encoded)
    }
  }
  return try await start.run(holding: lock)
}

private func initialPlan(_ values: FlagValues) throws -> ClusterPlan {
  var plan = ClusterPlan(
    token: "keelson-" + String(Machine.randomUInt64(), radix: 16), members: [], nodes: [])
  plan.nodeSettings.runtime = .containers
  _ = try ClusterOptions(values)
  let roles = try values.roles()
  guard roles == .store || roles.isSuperset(of: [.store, .controlPlane]) else {
    throw InvalidFlagError("--roles: the first host must have the roles store and control-plane")
  }
  var host = try HostPreflight.makeHost(values, towards: try values.address("api-address"))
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
    var membership = try HostPreflight.detectHostMembership(of: host, in: plan)
    membership.apiAddress = try values.address("api-address")
    membership.apiNames = options.lists[.apiNames].added
    membership.externalAddress = options.externalAddress
    plan.setMembership(membership)
    try BalancerFlags.checkPool(of: plan)
    try plan.checkRoutingFamilies()
    return plan
  }

  func requireUnusedAPIAddress(loop: EventLoop) async throws {
    guard let address = membership?.apiAddress, try await isAddressInUse(at: address, loop: loop)
    else {
      return
    }
    throw CommandError(
      "the address \(address) is already in use", advice: "set --api-address to an unused address")
  }

  /// Creates the missing CAs, and encrypts all CA private keys with a new cluster key.
  func createSharedCAs(in directory: ClusterDirectory) throws {
    _ = try CertificateSync(
      plan: self, directory: directory, createsMissingCAs: true, scope: .authorities
    ).run()
    try Files.update(
      directory.clusterKey, to: Bytes(Hex.encode(SecureRandom.bytes(SymmetricKey.byteCount)) + "\n")
    )
    try SharedCAs(
      of: self, in: directory, key: try .requireClusterKey(in: directory), generation: 1
    ).save(in: directory)
  }
}

/// Returns whether a host accepts or refuses a connection, which a host on the link does
/// immediately. No data is sent.
private func isAddressInUse(at address: IPv4Address, loop: EventLoop) async throws -> Bool {
  do {
    let socket = try Socket.connect(
      to: SocketAddress(.v4(address.bits), port: HostMembership.apiPort))
    try await loop.sleep(for: .milliseconds(200))
    try socket.throwPendingError()
    _ = try socket.peerAddress()
    return true
  } catch let error as Errno {
    return error == .connectionRefused
  }
}
