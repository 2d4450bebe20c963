/// The jobs of the cluster supervisor, besides `ProcessSupervision`. None of them needs the store.
public enum SupervisorJobs {
  private static let repairInterval = Duration.seconds(10)

  public struct AlreadyRunning: Error, CustomStringConvertible {
    public let description = "another cluster supervisor is already running in this directory"

    public init() {}
  }

  /// Takes the supervisor's lock, which commands briefly share to check for a supervisor.
  public static var acquireLock: HostStep {
    HostStep.process(.lockSupervisor).repeating(
      within: .seconds(10), every: .milliseconds(5), orElse: .fail(AlreadyRunning())
    ) { $0.isSupervised }
  }

  /// Waits for processes that have received SIGSTOP, and leaves the late ones in
  /// `remainingProcesses`. A thread that is blocked on disk I/O pauses late. The timeout is well
  /// below the store's election timeout.
  public static func awaitPause(of processes: [HostProcess]) -> HostStep {
    HostStep.process(.readUnpaused(processes))
      .repeating(within: .milliseconds(50), every: .milliseconds(1)) {
        $0.remainingProcesses.isEmpty
      }
  }

  /// `lastSync` is the certificate check of the command that started the supervisor, if any.
  public static func all(lastSync: CompletedCertificateSync?) -> [HostJob] {
    func repair(_ name: String, _ step: HostStep, on triggers: Set<HostTrigger> = []) -> HostJob {
      HostJob(name, every: repairInterval, step).with {
        ($0.triggers, $0.retryDelay) = (triggers, repairInterval)
      }
    }
    let podRoutes = HostStep.withPlan { plan, _ in .network(.updatePodRoutes(plan)) }
    return [
      repair("write the heartbeat", .supervisor(.writeHeartbeat)),
      repair(
        "serve the cluster status to the dashboard and the monitor", .supervisor(.serveStatus)),
      repair("update the routes to the pods of other hosts", podRoutes, on: [.configuration]),
      repair(
        "give the components access to their keys", .supervisor(.restoreKeyOwnership), on: [.keys]
      )
      .with { $0.firstDelay = repairInterval },
      repair("restore the nftables rules for outbound traffic", .supervisor(.restoreEgress))
        .with { $0.firstDelay = repairInterval },
      repair("rotate the logs", .supervisor(.rotateLogs)).with { $0.firstDelay = repairInterval },
      HostJob("update the host firewall", every: .seconds(1), .supervisor(.updateFirewall)).with {
        ($0.triggers, $0.firstDelay, $0.retryDelay) = ([.configuration], .seconds(1), .seconds(1))
        // A restart of the firewall can cause a brief failure.
        ($0.isReported, $0.reportDelay) = (true, repairInterval)
      },
      HostJob("test the pod network", .supervisor(.testPodNetwork)),
      HostJob("copy the API servers' files", .supervisor(.updateFileCopies)).with {
        $0.triggers = [.configuration]
      },
      backups, certificates(lastSync: lastSync),
    ]
  }

  /// A backup runs in a process of its own, so that it cannot delay restarts or renewals.
  private static var backups: HostJob {
    let start = HostStep.withPlan { plan, _ in .when(plan.hasCAKeys, .supervisor(.startBackup)) }
    return HostJob("start a scheduled backup", every: .seconds(60), start).with {
      // A cluster that has just started needs the CPU, and a new one has no data to lose yet.
      ($0.firstDelay, $0.retryDelay, $0.triggers) = (.seconds(300), .seconds(60), [.backupSettings])
    }
  }

  private static func certificates(lastSync: CompletedCertificateSync?) -> HostJob {
    let sync = HostStep.withPlan { plan, host in
      // In a multi-host cluster, the host agent renews the certificates.
      guard plan.membership == nil else { return .update { $0.certificates.outcome = .init() } }
      return [.keys(.sync(plan, CertificateSyncOptions())), HostCertificates.logOutcome]
    }
    let job = HostStep.update { host in
      if host.memory.certificateIdlePeriod == nil {
        host.memory.certificateIdlePeriod = lastSync?.idlePeriod
      }
    }
    return HostJob("renew certificates", [job, HostCertificates.whenDue(sync)]).with {
      // `up` has just checked the files, and the starting processes need the CPU.
      ($0.firstDelay, $0.triggerDelay, $0.triggers) = (.seconds(2), .seconds(2), [.configuration])
      ($0.retryDelay, $0.isReported) = (.seconds(30), true)
    }
  }
}
