import AddOnBundles
public import Base
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Reconcilers
import Registry

/// The part of a start that makes the processes match the plan, and waits for them.
extension HostStart {
  public func updateProcesses(from earlier: ClusterPlan?, to plan: ClusterPlan) -> HostStep {
    [
      backUpBeforeNewVersion(plan), writeFiles(of: plan),
      earlier.map { restartChangedProcesses(from: $0, to: plan) } ?? [],
      .when(earlier == plan && !restarts, finishInterruptedRestart(of: plan)),
      updateProxyVariables(of: plan),
      HostProcesses(plan).restartOutdatedAddOns,
    ]
  }

  /// Takes the backup of an upgrade if another version last ran on this host's store data.
  private func backUpBeforeNewVersion(_ plan: ClusterPlan) -> HostStep {
    let members = plan.members.map(\.name)
    return .decide { host in
      guard !host.files.hasRunThisVersion else { return [] }
      return [
        .when(
          host.files.hasMemberData && !skipsBackup && origin != .restore,
          .data(.backUpBeforeUpgrade(plan))),
        // Running members keep their version until they are replaced.
        HostStep.process(.read(members)).then {
          .when($0.running(members).isEmpty, .recordVersion)
        },
      ]
    }
  }

  private func writeFiles(of plan: ClusterPlan) -> HostStep {
    let members = plan.members.map(\.name)
    // A member ignores the position unless its log is damaged there. It forces a new cluster once,
    // and the host agent then rewrites the table without that flag.
    let flags =
      (discardedLogPosition.map { ["--discard-log-from", $0] } ?? [])
      + (change.forcesNewCluster ? ["--force-new-cluster"] : [])
    return HostProcesses.writeFiles { table in
      for index in table.rows.indices where members.contains(table.rows[index].name) {
        table.rows[index].arguments += flags
      }
    }
  }

  /// Stops the processes whose flags changed with the user's settings. The supervisor restarts
  /// them, and pods keep running.
  private func restartChangedProcesses(from earlier: ClusterPlan, to plan: ClusterPlan) -> HostStep
  {
    .decide { host in
      guard
        earlier.settings != plan.settings || earlier.members != plan.members
          || earlier.membership?.externalAddress != plan.membership?.externalAddress
      else { return [] }
      let desired = Set(host.table(of: plan).rows)
      let names = host.table(of: earlier).rows.filter { !desired.contains($0) }.map(\.name)
      return HostStep.process(.read(names)).then { host in
        let count = host.running(names).count
        return .when(
          count > 0,
          [
            HostProcesses.restart(names),
            .report("processes", "\(count) stopped, to restart with the new settings"),
          ])
      }
    }
  }

  /// Stops the processes of this version that have outdated flags, because an earlier start saved
  /// its settings and was then interrupted.
  private func finishInterruptedRestart(of plan: ClusterPlan) -> HostStep {
    .decide { host in
      let rows = host.table(of: plan).rows.filter { !$0.isAddOn && !$0.isPod }
      return HostStep.process(.inspect(ProcessTable(rows: rows, program: nil))).then { host in
        let outdated = rows.filter { row in
          host.processes[row.name].map { !$0.runsOtherProgram && !$0.hasSameFlags(of: row) } == true
        }
        return .when(!outdated.isEmpty, HostProcesses.restart(outdated.map(\.name)))
      }
    }
  }

  /// Saves the HTTP proxy variables, and restarts the components that use them if they changed.
  private func updateProxyVariables(of plan: ClusterPlan) -> HostStep {
    let names =
      plan.nodes + [HostMembership.hostAgentName] + AddOnHostFiles.processNames
      + (plan.usesOIDC ? plan.apiServers.map(\.name) : [])
    return .decide { host in
      let file = host.directory.proxyEnvironmentFile
      let observe: HostStep = [.process(.read(names)), .file(.read(file))]
      return observe.then { host in
        guard host.hasNewProxyVariables(replacesAll: origin == .service || !host.isSupervised)
        else { return [] }
        let contents = ProxyVariables.encode(host.system.proxyVariables)
        // With the additional separator, the file differs until the restart, which an interrupted
        // start therefore repeats.
        let restart: HostStep = [
          .file(.write(file, Bytes(contents.text + "\0"))), HostProcesses.restart(names),
          .report(
            "HTTP proxy", "restarting the node agent and other users of the changed variables"),
        ]
        return [.when(host.isSupervised && !restarts, restart), .file(.write(file, contents))]
      }
    }
  }

  func awaitProcesses(of plan: ClusterPlan) -> HostStep {
    let (readiness, address) = (HostReadiness(plan), plan.membership?.host.address ?? .loopback)
    let isControlPlane = plan.roles.contains(.controlPlane)
    @Sendable func ready(_ name: String, as label: String? = nil, _ detail: String) -> HostStep {
      [readiness.awaitProcess(name), .report(label ?? name, detail)]
    }
    let network = HostStep.decide { host in
      .forEach(plan.activeNetwork(in: host.directory)?.networkNamespaces ?? []) {
        [
          readiness.awaitProcess($0.proxy.name),
          ready(
            $0.nameServer.name, as: "network of \($0.nodes[0])",
            "\($0.address), proxy and DNS ready"),
        ]
      }
    }
    let steps: HostStep = [
      .forEach(plan.members) {
        ready($0.name, as: "member \($0.name)", "serving at \($0.clientURL(at: address))")
      },
      .updateCertificateRoles(of: plan), .when(isControlPlane, createSystemNamespaces(in: plan)),
      .publishReservedPorts(of: plan),
      .forEach(plan.nodes) { ready($0, as: "node \($0)", "sending heartbeats") },
      .forEach(plan.components) { ready($0.name, "joined leader election") },
      .when(isControlPlane && !plan.hasDefaultServiceRanges, readiness.awaitServiceRanges),
      .forEach(plan.apiServers) { ready($0.name, "serving at https://\(address):\($0.port)") },
      network,
      .when(
        plan.membership != nil,
        ready(HostMembership.hostAgentName, "watching the cluster's hosts and CAs")),
      .process(.checkPrivileges),
    ]
    return steps.recovering { [Self.showAlarms(of: plan), .fail($0)] }
  }

  /// Shows the store's active alarms, which are the likely cause of a failed start.
  private static func showAlarms(of plan: ClusterPlan) -> HostStep {
    HostStep.withStore(of: plan, timeout: .seconds(1), .store(.readStatus)).then { host in
      var member = MemberHealth(name: "", host: "", url: "")
      member.update(from: host.store.status)
      let text = StoreHealth(members: [member], startCommand: plan.startCommand).alarmsText
      return .when(!text.isEmpty, .effect(.message(.notice(text))))
    }.ignoringErrors
  }

  private func createSystemNamespaces(in plan: ClusterPlan) -> HostStep {
    let names = ManifestApplyPlanner.systemNamespaces
    // A conflict means that another client has created the namespace.
    let create = HostStep.store(.readObjects(names.map { ObjectKey(.namespace, name: $0) })).then {
      host in
      .forEach(names.filter { host.store.objects[ObjectKey(.namespace, name: $0)] == nil }) {
        .store(.writeObjects(ManifestApplyPlanner.createNamespaceStep($0)))
      }
    }
    return [.withStore(of: plan, create), .report("namespaces", names.commaSeparated)]
  }
}

extension HostStep {
  static var recordVersion: HostStep {
    .decide { .file(.write($0.directory.versionFile, Bytes($0.system.version + "\n"))) }
  }

  /// Upgrades the roles that grant store access to client certificates. If an administrator has
  /// changed them, the changes are preserved and only new default permissions are added.
  static func updateCertificateRoles(of plan: ClusterPlan) -> HostStep {
    @Sendable func roles(in document: Bytes?, _ directory: ClusterDirectory) throws -> [JSONValue] {
      guard let document, !document.isEmpty else { return [] }
      return try CommandError.withContext(
        "the store's certificate roles (access rules for client certificates) are not valid JSON",
        advice: "restore \(directory.rolesFile) from a backup"
      ) { try JSONValue(parsing: document)["roles"]?.array ?? [] }
    }
    let update = HostStep.store(.readRoles).then { host in
      let (current, file) = (try roles(in: host.contents, host.directory), host.directory.rolesFile)
      return HostStep.file(.read(file)).then { host in
        let document = DefaultCertificateRoles.document
        let (previous, defaults) = (
          try roles(in: host.contents, host.directory), try roles(in: document, host.directory)
        )
        let desired = CertificateRolesMerge(defaults: defaults, previousDefaults: previous)
          .mergedRoles(replacing: current)
        let merged: JSONValue = ["roles": .array(desired)]
        return [
          .when(
            desired != current,
            [
              .store(.writeRoles(Bytes(merged.text(.indented) + "\n"))),
              .report("certificate roles", "updated for this version"),
            ]),
          // The file records the defaults that were last applied, so it is written after the store.
          .when(previous != defaults, .file(.write(file, document))),
        ]
      }
    }
    return .when(plan.hasCAKeys, .withStore(of: plan, update))
  }

  /// Records the ports of this host's processes in a ConfigMap, so that no LoadBalancer Service on
  /// the nodes' addresses gets one of them.
  public static func publishReservedPorts(of plan: ClusterPlan) -> HostStep {
    guard plan.roles.contains(.controlPlane),
      plan.controllerFlags[ClusterPlan.addressPoolFlag] == "nodes"
    else { return [] }
    let key = ObjectKey(
      .configMap, namespace: ReservedPorts.namespace,
      name: ReservedPorts.namePrefix + (plan.membership?.host.name ?? "local"))
    // A write also conflicts with a change of the namespace, such as its first labels.
    let publish = HostStep.store(.readObjects([key, ObjectKey(.namespace, name: key.namespace)]))
      .transaction { host in
        var listeners = plan.listeners
        if let address = plan.routableAddress(in: host.directory) {
          listeners += plan.members.flatMap { member in
            member.ports(at: address).map { (member.name, $0) }
          }
        }
        listeners += host.files.environment.enabledAddOns(of: plan).map {
          ($0.files.processName, $0.installation.port)
        }
        let existing = host.store.objects[key]
        var json = existing?.json ?? JSONObject()
        json.editMember("metadata") {
          ($0["name"], $0["namespace"]) = (.string(key.name), .string(key.namespace))
        }
        json["data"] = .object(
          listeners.filter { $0.port != 0 }.reduce(into: JSONObject()) {
            $0["\($1.port)"] = .string($1.process)
          })
        let intent: WriteIntent =
          existing.map { .update(from: $0, to: json) } ?? .create(.configMap, json)
        return .when(json != existing?.json, .store(.writeObjects(WriteStep([intent]))))
      }
    return [.file(.readAll), .withStore(of: plan, publish)]
  }
}

extension HostState {
  /// Whether this process's HTTP proxy variables differ from the saved ones in `contents`. If none
  /// is set, the saved values stay unless `replacesAll` is true, because `sudo` removes them.
  func hasNewProxyVariables(replacesAll: Bool) -> Bool {
    (replacesAll || !system.proxyVariables.isEmpty)
      && ProxyVariables.encode(system.proxyVariables) != contents
  }
}

/// The HTTP proxy variables of a host's components. They are saved in a file, because the
/// supervisor keeps its own environment when the components restart.
public enum ProxyVariables {
  private static let names: Set<String> = Set(
    ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"].flatMap { [$0, $0.lowercased(), "CONTAINERD_" + $0] })

  public static func isProxyVariable(_ assignment: String) -> Bool {
    assignment.split(atFirst: "=").map { names.contains(String($0.before)) } ?? false
  }

  static func encode(_ variables: [String]) -> Bytes { Bytes(variables.joined(separator: "\0")) }

  public static func decode(_ file: Bytes) -> [String] {
    file.text.split(byte: "\0").filter { !$0.isEmpty }.map(String.init)
  }
}

extension ClusterPlan {
  /// Whether the API servers may connect to an OIDC issuer, and so use the HTTP proxy variables.
  var usesOIDC: Bool {
    apiServerFlags.contains {
      $0.hasPrefix(bytes: "--oidc-issuer-url=") || $0.hasPrefix(bytes: "--authentication-config=")
    }
  }
}

extension [String] {
  public var commaSeparated: String { joined(separator: ", ") }
}
