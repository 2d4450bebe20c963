import EtcdAPI
import Objects

extension HostStep {
  /// Gives a host the address and roles of `desired`, updates its store member, and sets
  /// `storedHost`. The caller must have authorized the change.
  static func changeHost(to desired: Host, in plan: ClusterPlan) -> HostStep {
    @Sendable func changedRecord(_ host: HostState) throws -> Host {
      try host.allHosts.hostRecord(changedTo: desired, reserved: plan.reservedAddresses)
    }
    return HostStep.store(.readRecords).then { host in
      _ = try changedRecord(host)
      guard let current = host.records.hostList[desired.name] else {
        throw HostChangeError.notRegistered(desired.name)
      }
      let dropped = current.roles.subtracting(desired.roles)
      let added = desired.roles.subtracting(current.roles)
      // With a newer generation, the host made this change earlier, and a restore has reverted it.
      let isNew = desired.generation <= current.generation
      return [
        .when(isNew && dropped.contains(.node), requireUnused(node: desired.name)),
        .when(isNew && added.contains(.store), requireAllMembersUp(of: plan)),
        .when(current.roles.contains(.store), changeMember(of: current, to: desired)),
        .when(dropped.contains(.controlPlane), ControlPlaneLabel.remove(fromNode: desired.name)),
        updateHost(changedRecord),
      ]
    }
  }

  /// Updates or removes the host's member. The store rejects a change that would lose quorum.
  private static func changeMember(of current: Host, to desired: Host) -> HostStep {
    HostStep.store(.readMembers).then { host in
      guard let member = host.member(of: current) else { return [] }
      let url = ClusterPlan.Member(of: desired).peerURL(at: desired.address)
      let change: HostStep =
        desired.roles.contains(.store)
        ? .when(member.peerURLs != [url], .store(.updateMember(member.id, peerURL: url)))
        : .store(.removeMember(member.id))
      return change.withContext(
        "cannot change the store member of \(current.name)",
        advice: "start or remove the failed store hosts, then run the command again")
    }
  }

  /// The store can add a member only while all members are running.
  private static func requireAllMembersUp(of plan: ClusterPlan) -> HostStep {
    HostStep.store(.readMembers).then { host in
      .forEach(host.store.members.filter { !$0.clientURLs.isEmpty }) { member in
        withStore(of: plan, at: member.clientURLs, timeout: .seconds(2), .store(.readStatus))
          .recovering { _ in throw HostChangeError.memberDown(member.name) }
      }
    }
  }

  private static func requireUnused(node: String) -> HostStep {
    HostStep.store(.listObjects([.persistentVolume, .pod])).check { host in
      let claims = host.store.objects.claims(onNode: node)
      guard claims.isEmpty else { throw HostChangeError.volumesInUse(claims) }
      let pods = host.store.objects.evictablePods(onNode: node).map(\.namespacedName)
      guard pods.isEmpty else { throw HostChangeError.podsRunning(node: node, pods) }
    }
  }
}
