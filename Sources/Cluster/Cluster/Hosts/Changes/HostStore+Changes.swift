import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import NodeAgentCore
import Objects
import StoreClient

extension HostStore {
  /// Gives a host the address and roles of `desired`, updates its store member, and returns the
  /// stored host. The caller must have authorized the change. Safe to repeat after an interruption.
  func changeHost(
    to desired: Host, in plan: ClusterPlan, historyIn directory: ClusterDirectory, loop: EventLoop
  ) async throws -> Host {
    func changedRecord(_ records: ClusterRecords) throws -> Host {
      try records.allHosts(historyIn: directory)
        .hostRecord(changedTo: desired, reserved: plan.reservedAddresses)
    }
    let records = try await records()
    _ = try changedRecord(records)
    guard let current = records.hostList[desired.name] else {
      throw HostChangeError.notRegistered(desired.name)
    }
    let dropped = current.roles.subtracting(desired.roles)
    // Skip the checks if `desired` has a newer generation. The host then made this change earlier,
    // and a restore of the store has reverted it.
    if dropped.contains(.node), desired.generation <= current.generation {
      try await requireUnused(node: desired.name)
    }
    if desired.roles.subtracting(current.roles).contains(.store),
      desired.generation <= current.generation
    {
      try await requireAllMembersUp(
        StoreClientFactory(plan: plan, directory: directory, loop: loop))
    }
    if current.roles.contains(.store) { try await changeMember(of: current, to: desired) }
    if dropped.contains(.controlPlane) {
      try await ControlPlaneLabel(loop: loop).remove(fromNode: desired.name, objects)
    }
    return try await updateHost(changedRecord)
  }

  /// Updates or removes the host's member. The store rejects a change that would lose quorum.
  private func changeMember(of current: Host, to desired: Host) async throws {
    guard let member = try await memberPlan(for: current).entry else { return }
    let url = ClusterPlan.Member(of: desired).peerURL(at: desired.address)
    do throws(StoreError) {
      if !desired.roles.contains(.store) {
        _ = try await client.memberRemove(id: member.id)
      } else if member.peerURLs != [url] {
        _ = try await client.memberUpdate(id: member.id, peerURLs: [url])
      }
    } catch {
      throw CommandError(
        "cannot change the store member of \(current.name): \(error)",
        advice: "start or remove the failed store hosts, then run the command again")
    }
  }

  /// Throws if a member is down, because the store can add a member only while all members are
  /// running.
  private func requireAllMembersUp(_ access: StoreClientFactory) async throws {
    for member in try await client.memberList().members where !member.clientURLs.isEmpty {
      let store = HostStore(try access.client(member.clientURLs, timeout: .seconds(2)))
      guard (try? await store.runAndClose { try await store.client.status() }) == nil else {
        continue
      }
      throw HostChangeError.memberDown(member.name)
    }
  }

  private func requireUnused(node: String) async throws {
    let claims = try await claims(onNode: node)
    guard claims.isEmpty else { throw HostChangeError.volumesInUse(claims) }
    let pods = try await evictablePods(onNode: node)
    guard pods.isEmpty else { throw HostChangeError.podsRunning(node: node, pods) }
  }

  /// Lists the PVCs whose volumes have a node affinity that names the node.
  func claims(onNode node: String) async throws -> [String] {
    try await objects.list(.persistentVolume, in: nil).objects.compactMap {
      let volume = $0.json
      guard let claim = volume["spec"]?["claimRef"], volume["status"]?["phase"] == "Bound",
        volume["spec"]?["nodeAffinity"]?.text().contains(bytes: "\"\(node)\"") == true
      else { return nil }
      return "\(claim["namespace"]?.string ?? "")/\(claim["name"]?.string ?? "")"
    }
  }

  /// Lists the pods that `kubectl drain --ignore-daemonsets` would evict.
  func evictablePods(onNode node: String) async throws -> [String] {
    try await objects.list(.pod, in: nil).objects.filter {
      $0.pod?.node == node && $0.pod?.isTerminal == false && $0.meta.controller?.kind != "DaemonSet"
        && $0.meta.annotations["kubernetes.io/config.mirror"] == nil
    }.map { "\($0.meta.namespace)/\($0.meta.name)" }
  }
}

extension ClusterPlan {
  var reservedAddresses: ReservedAddresses {
    let names = (membership?.apiNames ?? []).map { IPv4Address($0) }
    let hostAddress = membership?.host.address
    // Exclude this host's own address, which a user may have listed in --tls-san.
    let api = (names + [membership?.apiAddress]).compactMap(\.self).filter { $0 != hostAddress }
    return ReservedAddresses(
      api.map { IPv4Range($0, prefixLength: 32) }
        + [nodeSettings.clusterRange, NetworkSettings().serviceRange])
  }
}
