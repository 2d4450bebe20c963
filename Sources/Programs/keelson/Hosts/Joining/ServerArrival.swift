import EtcdAPI
import EventLoop
import Hosts
import Linux
import StoreClient

/// The steps by which a host's servers become a part of a cluster of several hosts. Every `up`
/// takes those that are missing, so it finishes an `init` or a `join` that was cut short.
struct ServerArrival {
  let plan: ClusterPlan
  let folder: ClusterFolder
  let loop: EventLoop
  let steps: Steps

  private var access: StoreAccess { StoreAccess(plan: plan, folder: folder, loop: loop) }

  /// Has the other members expect this host's, if that has no data. One that has lost its data is
  /// replaced, since it has forgotten its votes.
  func addMember() async throws {
    guard let host = plan.membership?.host, let member = plan.members.first,
      !plan.otherEndpoints.isEmpty, !Self.hasData(folder.data(of: member.name))
    else { return }
    let store = RosterStore(try access.client(plan.otherEndpoints, timeout: .seconds(10)))
    do {
      try await store.closing {
        if let known = try await store.member(of: host) {
          // Only a member that has started has a name.
          guard !known.name.isEmpty else { return }
          _ = try await store.client.memberRemove(id: known.id)
        }
        _ = try await store.client.memberAdd(
          peerURLs: [member.peerURL(at: host.address)], isLearner: false)
      }
    } catch {
      throw UpFailure(
        "the store does not take the member \(member.name): \(error)",
        advice: "start or remove lost hosts (keelson hosts), and go on here with keelson up")
    }
    steps.done("store", "expects the member \(member.name)")
  }

  private static func hasData(_ path: String) -> Bool {
    do {
      return try !Files.list(path).isEmpty
    } catch {
      return error != .notFound
    }
  }

  /// Tells the other hosts that this one serves. The first host also gives the store its CAs.
  func announce() async throws {
    guard let membership = plan.membership, plan.roles.isServer, !membership.isAnnounced else {
      return
    }
    let store = RosterStore(try access.client())
    try await store.closing {
      if let authorities = try SharedAuthorities.kept(in: folder),
        plan.roles.contains(.controlPlane)
      {
        _ = try await store.replace(authoritiesOf: 0, with: authorities)
      }
      _ = try await store.update { roster in
        var host = membership.host
        guard roster.hosts.isEmpty || roster[host.name]?.uid == host.uid else {
          throw UpFailure(
            "the host \(host.name) was removed", advice: "keelson reset, and join again")
        }
        host.isServing = true
        return host
      }
      try Membership.keep(try await store.records().roster.servers, in: folder)
    }
    steps.done("announced", "the other hosts call this one's servers from now on")
  }
}
