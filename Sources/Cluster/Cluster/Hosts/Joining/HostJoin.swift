import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import Linux
import StoreClient

/// Adds this host's store member and control plane to a multi-host cluster, as `HostStartPlan`
/// decides.
struct HostJoin {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  let steps: StepPrinter

  private var access: StoreClientFactory {
    StoreClientFactory(plan: plan, directory: directory, loop: loop)
  }

  /// Throws if this host was removed, and registers it again if the store has lost its record. If
  /// the cluster does not respond promptly, the host agent does both later.
  func checkRegistration() async throws {
    let store = HostStore(
      try access.client(plan.roles.isServer ? plan.otherEndpoints : nil, timeout: .seconds(2)))
    let registration = HostRegistration(plan: plan, directory: directory, loop: loop)
    do {
      try await store.runAndClose {
        let records = try await store.records()
        if let step = try withCommandErrors(registration.makeRegistrationPlan(records).stepAtStart)
        {
          steps.printStep("cluster", try await registration.perform(step, records, store))
        }
        try await requireStoreMembership(in: store, servers: records.hostList.servers)
      }
    } catch let rejected as HostRegistration.HostRejectedError {
      throw CommandError(rejected.message)
    } catch is StoreError {
      if try await registration.isRemoved() {
        throw CommandError(.hostRemoved(try plan.requireMembership().host.name))
      }
      steps.printStep(
        "cluster", "not responding yet; a majority of the store members must be running")
    }
  }

  private func requireStoreMembership(in store: HostStore, servers: HostList) async throws {
    guard let member = plan.members.first,
      directory.memberDataDirectory(of: member).exists
    else { return }
    let host = try plan.requireMembership().host
    let members = try await store.memberPlan(for: host)
    try withCommandErrors {
      try members.requireMemberListed(
        servers: servers.hosts(with: .controlPlane, excluding: host.name))
    }
  }

  func addMember() async throws {
    let host = try plan.requireMembership().host
    let name = ClusterPlan.Member(of: host).name
    var lastError = ""
    try await access.withStore(plan.otherEndpoints, timeout: .seconds(10)) { store in
      // The store accepts one new member at a time, and another host may be joining.
      _ = try await loop.pollUntil(within: .seconds(20), every: .milliseconds(250)) {
        CommandError(
          "cannot add \(name) as a store (etcd) member: \(lastError)",
          advice: "start or remove failed hosts (see 'keelson hosts'), "
            + "then run 'keelson up' on this host to continue")
      } _: { () -> Bool? in
        do {
          for step in try await store.memberPlan(for: host).additionSteps {
            switch step {
            case .remove(let id): _ = try await store.client.memberRemove(id: id)
            case .add(let url):
              _ = try await store.client.memberAdd(peerURLs: [url], isLearner: false)
            }
          }
          return true
        } catch {
          lastError = "\(error)"
          return nil
        }
      }
    }
    steps.printStep("store", "added member \(name)")
  }

  func uploadCAs() async throws {
    guard let authorities = try SharedCAs.load(in: directory) else { return }
    _ = try await access.withStore { try await $0.replace(casAtRevision: 0, with: authorities) }
  }

  func labelNode() async throws {
    let name = try plan.requireMembership().host.name
    try await access.withStore {
      try await ControlPlaneLabel(loop: loop).add(toNode: name, $0.objects)
    }
  }

  func publishHostRecord() async throws {
    let host = try plan.requireMembership().host
    try await access.withStore { store in
      _ = try await store.updateHost { records in
        try withCommandErrors {
          try HostRegistrationPlan.recordMarkedServing(of: host, in: records.hostList)
        }
      }
    }
  }

  func saveServers() async throws {
    try await access.withStore {
      try HostMembership.saveServers(try await $0.records().hostList.servers, in: directory)
    }
    steps.printStep("announced", "the other hosts can now use the servers on this host")
  }

}
