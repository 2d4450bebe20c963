import Base
import EtcdAPI
import JSON
import NodeAgentCore

/// The message from a restored host to the store and control plane hosts that it has replaced.
/// `RestoreConflict` decides whether they stop.
///
/// The message only names the restored host. The receiver verifies that host's certificate against
/// the CA, and then asks it whether the receiver is still part of the cluster.
enum RestoreNotice {
  // MARK: - The restored host

  static func send(_ plan: ClusterPlan, _ host: inout HostState) throws -> HostStep {
    let membership = try plan.requireMembership()
    let replaced = host.files.preRestoreServers
    let notices = HostStep.forEach(replaced.addresses) { address in
      // The receiver is not verified, because the notice contains no secret.
      var call = BootstrapCall(
        .restored, ["restoredHost": membership.host.address.json], to: "\(address)", trusting: nil)
      call.isAuthenticated = true
      // A failure is normal, because the replaced hosts are usually powered off.
      return HostStep.peer(.call(call)).then {
        .when($0.response["isOtherCluster"] != false, recordOtherCluster(at: address))
      } orElse: { _ in
        compareCAs(with: address, plan)
      }
    }
    return [notices, .when(!replaced.addresses.isEmpty, .runAgain(after: .seconds(1)))]
  }

  /// Forgets the old servers that have returned. Otherwise, one that is later removed would count
  /// as replaced, and would not learn of its removal.
  static func forget(_ servers: HostList, _ host: HostState) -> HostStep {
    var replaced = host.files.preRestoreServers
    replaced.update(servers: servers)
    return .when(
      replaced != host.files.preRestoreServers,
      .write(replaced.json, to: host.directory.preRestoreServersFile))
  }

  /// Detects a control plane host of this cluster that has none of this host's CAs, so that the two
  /// cannot authenticate each other. The response is not verified.
  private static func compareCAs(with address: IPv4Address, _ plan: ClusterPlan) -> HostStep {
    var call = BootstrapCall(.discover, to: "\(address)", trusting: nil)
    call.connectTimeout = .seconds(1)
    let discover = HostStep.peer(.call(call)).then {
      .keys(.parseCAs($0.response["authorities"]?.string ?? ""))
    }
    return discover.then { host in
      guard host.response["cluster"]?.string == plan.token else { return [] }
      let offered = Set(host.certificates.offered.map(\.fingerprint))
      let parse = HostStep.file(.read(plan.caBundlePath(.storeNodes, in: host.directory))).then {
        .keys(.parseCAs($0.contents?.text ?? ""))
      }
      return parse.then {
        .when(
          offered.isDisjoint(with: $0.certificates.offered.map(\.fingerprint)),
          recordOtherCluster(at: address))
      }
    } orElse: { _ in
      []
    }
  }

  private static func recordOtherCluster(at address: IPv4Address) -> HostStep {
    .updateConflict { $0.recordOtherCluster(at: address, now: $1) }
  }

  // MARK: - The replaced host

  /// Responds whether this host keeps running although it is not part of the restored cluster.
  static func receive(_ body: JSONValue, on plan: ClusterPlan) -> HostStep {
    .decide { host in
      let stops = HostStep.respond(["isOtherCluster": false])
      guard plan.roles.isServer, host.files.conflict.replacedBy == nil,
        let address = (body["restoredHost"] ?? body["address"]).flatMap(IPv4Address.decode)
      else { return stops }
      // A rejoining host has no data until its member has been added to the store.
      let query: JSONValue = ["checksMember": .bool(host.files.hasMemberData)]
      return BootstrapClient(plan.withOnlyServer(at: address)).callAnyServer(.registration, query)
        .then { host in
          let isReplaced = host.response["isReplaced"] == true || host.response["isRemoved"] == true
          guard isReplaced || host.response["hasMember"] == false else { return stops }
          let restore = RestoreConflict.restoreTime(
            age: host.response["restoreAgeSeconds"]?.int64, now: host.now)
          let hasServed = host.files.conflict.wasClusterServing(since: restore, bug: host.bug)
          return HostStep.when(!hasServed, probeCluster(plan, since: restore, on: address)).then {
            host in
            // With a single CA, a node could use its serving certificate to impersonate a control
            // plane host.
            if host.files.conflict.wasClusterServing(since: restore, bug: host.bug)
              || plan.hasSingleCA
            {
              return [recordOtherCluster(at: address), .respond(["isOtherCluster": true])]
            }
            let advice =
              isReplaced ? "see 'keelson status'" : "run 'keelson up --server \(address)'"
            return [
              .when(isReplaced, .updateConflict { conflict, _ in conflict.replacedBy = address }),
              .shutDown(because: "the cluster was restored on \(address); \(advice)"), stops,
            ]
          }
        }
    }
  }

  /// Records in a file, which survives a restart, that this host's cluster is serving.
  static func recordServing(_ plan: ClusterPlan) -> HostStep {
    .when(
      plan.roles.isServer,
      [
        recordServing(plan, otherUptimes: [], restore: nil),
        .runAgain(after: RestoreConflict.startupPeriod + .seconds(1)),
      ])
  }

  /// Uses the longest uptime of the store hosts, because this host may be the only one that has
  /// just started.
  private static func probeCluster(
    _ plan: ClusterPlan, since restore: WallTime, on restored: IPv4Address
  ) -> HostStep {
    HostStep.peer(
      .fetchHealth(plan, plan.otherServers(with: .store).filter { $0.address != restored })
    ).then {
      recordServing(
        plan, otherUptimes: $0.reports.values.compactMap(\.uptimeSeconds), restore: restore)
    }
  }

  /// A cluster is serving if it has a quorum and a connected node.
  private static func recordServing(_ plan: ClusterPlan, otherUptimes: [Int64], restore: WallTime?)
    -> HostStep
  {
    let findNode = HostStep.store(.readRecords).then { host in
      host.isAlive = false
      return .forEach(host.records.hostList.hosts.filter { $0.roles.contains(.node) }) { node in
        let check = HostStep.read(key: NodeStoreKeys(node: node.name).heartbeat).check {
          $0.isAlive = !$0.store.range.kvs.isEmpty
        }
        return .decide { .when(!$0.isAlive, check) }
      }
    }
    // Only the local member counts. If the restore ran on another host of this cluster, that
    // host's member has the restored data.
    let observe: HostStep = [
      .process(.read([ProcessTable.supervisorName])),
      .withStore(of: plan, at: plan.members.map(\.clientURL), findNode),
    ]
    return observe.then { host in
      let uptime = Duration.seconds(otherUptimes.reduce(host.supervisor?.ageSeconds ?? 0, max))
      return .when(
        host.isAlive,
        .updateConflict { $0.recordClusterServing(uptime: uptime, restore: restore, now: $1) })
    } orElse: { _ in
      []
    }
  }
}
