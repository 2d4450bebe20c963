import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import Linux
import StoreClient

/// The steps by which a host and its servers become a part of a cluster of several hosts. Every
/// `up` takes those that are missing, so it finishes an `init` or a `join` that was cut short.
struct HostJoin {
  let plan: ClusterPlan
  let folder: ClusterDirectory
  let loop: EventLoop
  let steps: Steps

  private var access: StoreAccess { StoreAccess(plan: plan, folder: folder, loop: loop) }

  /// Throws if this host was removed, and registers it again if the store has lost its record. If
  /// the cluster does not respond at once, the host agent does both later.
  func checkStanding() async throws {
    guard let own = plan.membership?.host, !plan.otherEndpoints.isEmpty else { return }
    if try HostHistory(in: folder, adding: ClusterRecords()).removed.contains(own.uid) {
      throw Self.removal(of: own)
    }
    let store = HostStore(
      try access.client(plan.roles.isServer ? plan.otherEndpoints : nil, timeout: .seconds(2)))
    let registration = HostRegistration(plan: plan, folder: folder, loop: loop)
    do {
      try await store.closing {
        let records = try await store.records()
        if try await registration.ensure(in: records, store) {
          steps.done("cluster", "registered this host again because the store had no record of it")
        } else if try await registration.updateRecord(in: records, store, isStarting: true) {
          steps.done("cluster", "updated this host's address and roles in the host list")
        }
        try await store.requireCurrentMember(of: plan, in: folder)
      }
    } catch let rejected as HostRegistration.Rejected {
      throw CommandError(rejected.message)
    } catch is StoreError {
      if try await registration.isRemoved() { throw Self.removal(of: own) }
      steps.done("cluster", "not responding yet; a majority of the store members must be running")
    }
  }

  private static func removal(of host: Host) -> CommandError {
    CommandError(
      "the host \(host.name) was removed from its cluster",
      advice: "run 'keelson reset' (volumes are kept), then run 'keelson join' again")
  }

  /// Has the other members expect this host's, if that has no data. One that has lost its data is
  /// replaced, since it has forgotten its votes.
  func addMember() async throws {
    guard let host = plan.membership?.host, let member = plan.members.first,
      !plan.otherEndpoints.isEmpty, !Self.hasData(folder.data(of: member.name))
    else { return }
    let store = HostStore(try access.client(plan.otherEndpoints, timeout: .seconds(10)))
    var last = ""
    try await store.closing {
      // The store takes one new member at a time, and another host may be joining.
      _ = try await loop.awaiting(within: .seconds(20), every: .milliseconds(250)) {
        CommandError(
          "cannot add \(member.name) as a store (etcd) member: \(last)",
          advice: "start or remove failed hosts (see 'keelson hosts'), "
            + "then run 'keelson up' on this host to continue")
      } _: { () -> Bool? in
        do {
          try await add(member, of: host, to: store)
          return true
        } catch {
          last = "\(error)"
          return nil
        }
      }
    }
    steps.done("store", "added member \(member.name)")
  }

  private func add(_ member: ClusterPlan.Member, of host: Host, to store: HostStore) async throws {
    if let known = try await store.member(of: host) {
      // Only a member that has started has a name.
      guard !known.name.isEmpty else { return }
      _ = try await store.client.memberRemove(id: known.id)
    }
    _ = try await store.client.memberAdd(
      peerURLs: [member.peerURL(at: host.address)], isLearner: false)
  }

  private static func hasData(_ path: String) -> Bool {
    do {
      return try Files.list(path).contains(where: MemberData.isCurrent)
    } catch {
      return error != .notFound
    }
  }

  /// Tells the other hosts that this one serves. The first host also gives the store its CAs.
  func announce() async throws {
    guard let membership = plan.membership, plan.roles.isServer, !membership.isAnnounced else {
      return
    }
    let store = HostStore(try access.client())
    try await store.closing {
      if let authorities = try SharedAuthorities.kept(in: folder),
        plan.roles.contains(.controlPlane)
      {
        _ = try await store.replace(authoritiesOf: 0, with: authorities)
      }
      if plan.roles.isSuperset(of: [.controlPlane, .node]) {
        try await ControlPlaneLabel(loop: loop)
          .add(toNode: membership.host.name, ObjectAccess(client: store.client))
      }
      _ = try await store.update { records in
        let roster = records.roster
        var host = membership.host
        guard roster.hosts.isEmpty || roster[host.name]?.uid == host.uid else {
          throw Self.removal(of: host)
        }
        host.isServing = true
        return host
      }
      try Membership.keep(try await store.records().roster.servers, in: folder)
    }
    steps.done("announced", "the other hosts can now use the servers on this host")
  }
}
