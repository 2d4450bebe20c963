public import Base

/// One store member and one API server with the data, the keys and the flags of a backup.
public struct TestRestoreServers: Sendable {
  public private(set) var plan: ClusterPlan

  /// `files` are the cluster files in the backup of `source`.
  public init(source: ClusterPlan, files: [String: Bytes], in directory: ClusterDirectory) {
    plan = source
    if var membership = source.membership {
      let old = membership.host
      membership.host = Host(name: old.name, address: old.address, roles: [.store, .controlPlane])
      (membership.host.uid, membership.servers) = (old.uid, HostList())
      plan.setMembership(membership)
    }
    plan.members = Array(plan.members.prefix(1))
    plan.apiServers = Array(plan.apiServers.prefix(1))
    (plan.network.isOn, plan.hasStaticPods) = (false, false)
    // Override the flags' file paths, because a running cluster may be using those files. If a flag
    // is repeated, its last value applies.
    for file in FlagReferencedFile.all(of: plan)
    where plan.apiServerFlags.contains("--\(file.flag)=\(file.path)") {
      plan.apiServerFlags.append("--\(file.flag)=\(directory.path)/\(file.entry)")
    }
    plan.apiServerFlags = plan.apiServerFlags.map {
      $0.hasPrefix(bytes: "--audit-log-path=") ? "--audit-log-path=/dev/null" : $0
    }
    // A real restore asks the user for missing configuration files, so test without the flags.
    if FlagReferencedFile.all(of: plan).contains(where: { files[$0.entry] == nil }) {
      plan.apiServerFlags = []
    }
  }

  /// Starts the servers, after the plan, the keys and the member's data have been written.
  public var start: HostStep {
    let readStore = HostStep.withStore(of: plan, .store(.readRecords))
    return [
      .file(.readAll), HostCertificates(plan).renew(),
      HostProcesses.writeFiles(program: Self.program),
      .forEach(plan.members) { start($0.name, until: readStore) },
      .forEach(plan.apiServers) { server in
        let probe = HostStep.peer(.probeAPIServer(plan, server)).check {
          if $0.readiness != .ready { throw CommandError($0.readiness.text) }
        }
        return start(server.name, until: probe)
      },
    ]
  }

  private static let program = "/proc/self/exe"

  private func start(_ name: String, until probe: HostStep) -> HostStep {
    .withPlan { plan, host in
      guard let row = host.table(of: plan, program: Self.program)[name] else { return [] }
      let log = host.directory.logFile(of: name)
      return [
        .startTemporary(row, log: log, within: .seconds(300), until: probe),
        .report(name, "ready in an isolated network"),
      ]
    }
  }
}
