import Base
import ClusterCore
public import CommandKit
import Cryptography
import EventLoop
import JSON
import Linux

extension Command {
  public static let join = Command(
    "join", summary: "Join this host to a cluster that was created with keelson init."
  ) {
    var flags = FlagSet.forClusterCommand("keelson join", operands: "ADDRESS TOKEN|-")
    flags.declareHostFlags(roles: "node")
    flags.declare(
      "agent-flag", .repeated,
      help: "flag for this host's node agent (kubelet), as NAME=VALUE; can be repeated; overrides "
        + "the cluster's agent flag of the same name")
    flags.declareExternalAddress()
    flags.declareFirewallRules(default: "is the control plane host's setting")
    return flags
  } runAsync: { values, loop in
    let joining = try JoinOperation(values, loop: loop)
    let plan = try await joining.run()
    joining.steps.printHeading(
      "Joined the cluster in \(formatSeconds(joining.steps.elapsed)) s with the roles "
        + "\(plan.roles).")
    let members = plan.otherServers(with: .store).count + 1
    if plan.roles.contains(.store), members.isMultiple(of: 2) {
      printOutput(
        "The store has \(members) members, which tolerate no more failures than "
          + "\(members - 1) would. Add one more host with the store role."
      )
    }
    return 0
  }
}

/// Implements `keelson join`. The host is registered only after its preflight checks have passed.
private struct JoinOperation {
  let steps = StepPrinter()
  private let values: FlagValues
  private let loop: EventLoop
  private let directory: ClusterDirectory
  private let address: String
  private let token: JoinToken
  private let agentFlags: [String]

  init(_ values: FlagValues, loop: EventLoop) throws {
    guard values.operands.count == 2 else {
      throw InvalidFlagError(
        "expected ADDRESS and TOKEN; run 'keelson token create' on a control plane "
          + "host to get them")
    }
    // "-" reads the token from standard input, because a command line is visible to all users of
    // the host.
    let text = values.operands[1] == "-" ? readLine() ?? "" : values.operands[1]
    guard let token = JoinToken(text) else {
      throw InvalidFlagError(
        "invalid join token: expected groups of 6, "
          + "20 and 32 hexadecimal digits separated by dots")
    }
    agentFlags = try ClusterOptions.validatedAgentFlags(values.repeatedValues("agent-flag"))
    _ = try (values.roles(), values.address("address"), values.addsFirewallRules())
    _ = try values.externalAddress()
    if !agentFlags.isEmpty, try values.roles() == .store {
      throw InvalidFlagError("--agent-flag has no effect on a host that has only the role store")
    }
    self.values = values
    self.loop = loop
    self.token = token
    directory = try ClusterDirectory(clusterPath(values))
    // Users of kubeadm and k3s give the API server's port or its URL.
    let target = values.operands[0].trimmingPrefix("https://")
    address = String(target.prefix { $0 != ":" && $0 != "/" })
  }

  func run() async throws -> ClusterPlan {
    let start = ClusterStarter(
      directory: directory, loop: loop, options: try .empty(), steps: steps)
    try start.runPreflightChecks()
    let lock = try start.acquireLock()
    let joinSteps = try withCommandErrors(try HostSetupPlan(directory).joinSteps)
    let client = BootstrapClient(directory: directory, loop: loop)
    let server = try await client.discoverServer(at: address, for: token)
    steps.printStep("cluster", "verified the CA of \(server.address) against the token")
    let joiningHost = try HostPreflight.makeHost(values, towards: server.address)
    let offer = try await client.requestJoin(
      as: joiningHost, by: token, keys: nil, externalAddress: try values.externalAddress() ?? nil,
      at: server)
    try HostPreflight(plan: try makePlan(offer, for: joiningHost), directory: directory).run(
      towards: server.address)
    steps.printStep("host", "preflight checks passed")

    let keys = try BootstrapClient.HostKeys()
    var (plan, response) = (try makePlan(offer, for: joiningHost), JSONValue.null)
    for step in joinSteps {
      switch step {
      case .createSecret:
        try Files.update(directory.joinSecret, to: Bytes(Hex.encode(SecureRandom.bytes(32))))
      case .requestAdmission:
        response = try await client.requestJoin(as: joiningHost, by: token, keys: keys, at: server)
        plan = try planFromJoinResponse(offer, response)
      case .deleteKeys: try directory.deleteKeys()
      case .saveResponse: try saveJoinResponse(response, keys: keys, in: &plan)
      case .savePlan: try Files.replace(directory.clusterFile, with: plan.encoded)
      case .deleteSecret: try Files.removeTree(directory.joinSecret)
      }
    }
    let name = joiningHost.name
    steps.printStep(
      "admitted", plan.nodes.isEmpty ? name : "\(name), pods \(plan.podRanges(ofNode: 0).commaList)"
    )
    var joining = start
    joining.isJoining = true
    return try await joining.run(holding: lock)
  }

  private func planFromJoinResponse(_ offer: JSONValue, _ response: JSONValue) throws -> ClusterPlan
  {
    guard let host = Host(response["host"]) else {
      throw CommandError("cannot join the cluster: the control plane host sent an invalid response")
    }
    var plan = try makePlan(offer, for: host)
    plan.membership?.servers = HostList(response["servers"]) ?? HostList()
    return plan
  }

  private func saveJoinResponse(
    _ response: JSONValue, keys: BootstrapClient.HostKeys, in plan: inout ClusterPlan
  )
    throws
  {
    if let clusterKey = response["clusterKey"]?.string {
      try Files.update(directory.clusterKey, to: Bytes(clusterKey))
    }
    _ = try BootstrapClient(directory: directory, loop: loop).save(response, for: keys, of: plan)
    if let settings = ClusterSettings(response["clusterSettings"]) {
      try HostSettings(directory: directory).applyInitialSettings(settings, in: &plan)
    }
  }

  private func makePlan(_ offer: JSONValue, for host: Host) throws -> ClusterPlan {
    var plan = try ClusterPlan(settings: offer["settings"] ?? .null)
    plan.nodeSettings.inheritAgentFlags(overriddenBy: agentFlags)
    var membership = try HostPreflight.detectHostMembership(of: host, in: plan)
    membership.updateAPISettings(api: offer["api"])
    membership.externalAddress = try values.externalAddress()
    plan.setMembership(membership)
    if let adds = try values.addsFirewallRules() { plan.network.addsFirewallRules = adds }
    return plan
  }
}
