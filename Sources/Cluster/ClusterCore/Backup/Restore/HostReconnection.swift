import Base
import JSON
import NodeNetworkCore

/// Connects a host to its cluster's current servers, for example after a restore on another host.
///
/// No join token is needed: each side verifies the other against the CA that it already trusts.
public enum HostReconnection {
  /// The steps of `keelson up --server`. Pods keep running unless this host's store member or
  /// overlay is outdated.
  public static func reconnect(to server: String, then start: HostStart) -> HostStep {
    let reconnect = BootstrapClient.findControlPlaneHost(at: server) { address in
      .withPlan { plan, _ in
        guard address != (try plan.requireMembership().host.address) else {
          throw CommandError("--server \(server) is this host", advice: "omit the flag")
        }
        return fetchServers(from: address).then { host in
          var start = start
          start.change.server = address
          if let api = host.response["api"], start.change.apiAddress == nil {
            start.change.apiAddress = .some(api["address"].flatMap(IPv4Address.decode))
          }
          return [
            .report("cluster", "verified the control plane host \(address) against the CA"),
            .withPlan { plan, _ in try switchServers(of: plan, to: address) },
            applyOverlay(host.response["overlay"]?.string.flatMap(OverlayMode.init(rawValue:))),
            start.steps,
          ]
        }
      }
    }
    return [
      .withPlan { plan, _ in
        _ = try plan.requireMembership(); return .lockCommands()
      }, reconnect,
    ]
  }

  private static func switchServers(of plan: ClusterPlan, to address: IPv4Address) throws
    -> HostStep
  {
    let record = try plan.requireMembership().host
    let update = HostProcesses(plan).updateServerLists {
      .report($0, "restarted with the new server addresses")
    }
    let restart: HostStep = [
      HostProcesses.restartHostAgent.then { .when($0.isSupervised, update) },
      .withPlan { plan, _ in
        guard plan.otherServers(with: .controlPlane).contains(where: { $0.address == address })
        else {
          throw LifecycleError.oldServersRunning
        }
        return []
      },
    ]
    guard !plan.members.isEmpty, !plan.otherEndpoints.isEmpty else { return restart }
    let observe: HostStep = [
      HostCertificates(plan).prepare(),
      .withStore(of: plan, at: plan.otherEndpoints, .store(.readMembers)),
    ]
    return observe.then { host in
      guard host.member(of: record) == nil else { return restart }
      // The servers are fetched again, because the host agent may have saved the old ones
      // meanwhile.
      return [
        HostStop(plan).steps, fetchServers(from: address),
        .file(.moveDataAside(ClusterPlan.Member(of: record))),
      ]
    }
  }

  /// A change stops the host, because the interfaces of running pods have the old overlay's MTU.
  private static func applyOverlay(_ overlay: OverlayMode?) -> HostStep {
    .withPlan { plan, _ in
      guard let overlay, overlay != plan.network.overlay else { return [] }
      var changed = plan
      changed.network.overlay = overlay
      return [
        .network(.checkSupport(changed)), HostStop(plan).steps, .save(changed),
        .report(
          "overlay", "changed to \(overlay.rawValue); the host is stopped until it starts again"),
      ]
    }
  }

  /// Fetches the server list by renewing this host's certificates, which also registers a node that
  /// is missing from the store. The server's CAs replace this host's CAs, whose generation number
  /// may come from a store that is no longer in use.
  private static func fetchServers(from address: IPv4Address) -> HostStep {
    HostStep.withPlan { plan, _ in
      BootstrapClient(plan.withOnlyServer(at: address)).renewCertificates(replacesCAs: true)
    }.recovering {
      guard ($0 as? CommandError)?.cause == .connectionFailed else { throw $0 }
      throw CommandError(
        "cannot authenticate with \(address): it belongs to another cluster, or the CAs were "
          + "rotated after its backup (\($0.messageWithoutAdvice))",
        advice: "check the address; after a rotation, run 'keelson reset --force' (volumes are "
          + "kept), then join with a token from 'keelson token create --replace NAME'")
    }
  }

  /// Connects a worker node that cannot reach the store to the control plane host at the API
  /// virtual IP, if the node does not know that host yet.
  static func followAPIAddress(_ plan: ClusterPlan, _ host: inout HostState) -> HostStep {
    // With a single CA, a node could use its serving certificate to impersonate a control plane
    // host.
    guard plan.roles == .node, !plan.hasSingleCA, let membership = plan.membership,
      let virtual = membership.apiAddress
    else { return [] }
    let follow = HostStep.peer(.call(BootstrapCall(.discover, to: "\(virtual)", trusting: nil)))
      .then { host in
        guard let address = host.response["address"].flatMap(IPv4Address.decode),
          !membership.servers.hosts.contains(where: { $0.address == address })
        else { return [] }
        return [
          fetchServers(from: address),
          .log(
            .warning, "switching to the control plane host at the API virtual IP",
            ["host": "\(address)"]),
          HostProcesses.restartHostAgent,
        ]
      } orElse: { _ in
        []
      }
    let check = HostStep.file(.checkExistence(host.directory.sessionFile(of: plan.hostName))).then {
      .when($0.contents == nil, follow)
    }
    return [check, .runAgain(after: .seconds(3))]
  }

  /// The steps of `keelson up --ignore-restore`.
  public static var ignoreRestore: HostStep {
    .withPlan { plan, host in
      let record = try plan.requireMembership().host
      guard record.roles.isServer else {
        throw InvalidFlagError("--ignore-restore applies only to store and control plane hosts")
      }
      // Stored format: a host that a restore has stopped may be recorded as removed.
      var history = host.files.history
      history.forgetRemoval(of: record.uid)
      return [
        .updateConflict { $0.ignoreRestore(now: $1) },
        .when(history != host.files.history, .save(history)),
      ]
    }
  }
}
