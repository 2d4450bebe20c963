import Base
import EtcdAPI
import JSON

/// The steps that change the cluster settings, and apply them to this host's plan and files.
struct HostSettings: Sendable {
  let plan: ClusterPlan

  /// The TTL of the settings lock, which releases the lock if its holder fails.
  private static let lockSeconds: Int64 = 300

  init(_ plan: ClusterPlan) {
    self.plan = plan
  }

  // MARK: - The store

  /// Reads the records, and sets `HostState.settings`.
  static var read: HostStep {
    HostStep.store(.readRecords).then { host in
      (host.settings, host.contents) = (nil, host.records.settings?.sealed)
      guard host.contents != nil else { return [] }
      return HostStep.keys(.unseal).check { host in
        host.settings = ClusterSettings(host.contents?.json)
        guard host.settings == nil else { return }
        throw CommandError(
          "cannot decrypt the cluster settings with \(host.directory.clusterKey)",
          advice: "copy that file from another control plane host")
      }
    }
  }

  /// Takes the settings lock for a host, and sets `HostState.settings` to those that its roles
  /// need. They are nil if another host has the lock or has failed.
  static func lock(for record: Host) -> HostStep {
    read.transaction { host in
      host.settings =
        host.records.settingsRollout.mayStart(record)
        ? host.settings?.limited(to: record.roles) : nil
      guard host.settings != nil else { return [] }
      return HostStep.store(.grantLease(seconds: lockSeconds)).then {
        let put = PutRequest(
          key: ClusterRecords.settingsLockKey, value: Bytes(record.uid), lease: $0.store.lease)
        return .store(.commit($0.records.transaction([RequestOp(request: .put(put))])))
      }
    }
  }

  /// Stores a host's report, and releases the settings lock if that host has it.
  static func save(_ report: HostAgentReport, of record: Host) -> HostStep {
    let lock = ClusterRecords.settingsLockKey
    let put = HostRecords.Write.putReport(uid: record.uid, report).operations
    let isHolder = Compare(target: .value, key: lock, targetUnion: .value(Bytes(record.uid)))
    return .store(
      .commit(TxnRequest(compare: [isHolder], success: put + [.delete(lock)], failure: put)))
  }

  // MARK: - This host

  /// Decides from the settings that this host has applied, and from its current values.
  func withLocalValues(
    _ decide:
      @escaping @Sendable (AppliedSettings, [String: String], inout HostState) throws -> HostStep
  ) -> HostStep {
    .decide { host in
      let directory = host.directory
      let files = HostStep.forEach(SettingKey.files.keys.sorted()) { name in
        HostStep.file(.read("\(directory.path)/\(name)")).then { host in
          host.settingFiles[name] = nil
          guard let contents = host.contents else { return [] }
          return HostStep.keys(.hash).check {
            $0.settingFiles[name] = (contents, $0.contents?.text ?? "")
          }
        }
      }
      let steps: HostStep = [files, .file(.read(directory.appliedSettingsFile))]
      return steps.then { host in
        let values = plan.settingValues.merging(host.settingFiles.mapValues(\.digest)) { $1 }
        return try decide(AppliedSettings(host.contents?.json) ?? AppliedSettings(), values, &host)
      }
    }
  }

  /// Writes the files among `keys`, and deletes those that have no contents.
  static func writeFiles(
    _ keys: [String], _ contents: [String: Bytes], in directory: ClusterDirectory
  ) -> HostStep {
    .forEach(keys.sorted().filter { SettingKey.files[$0] != nil }) { name in
      let path = "\(directory.path)/\(name)"
      return .file(contents[name].map { .write(path, $0) } ?? .remove([path]))
    }
  }

  /// Saves the plan of a joining host with the settings applied, before any component runs.
  func saveWithInitialSettings(_ settings: ClusterSettings) -> HostStep {
    withLocalValues { _, values, host in
      let changes = settings.differences(with: values, inherited: [:]).changes
      return [
        Self.writeFiles(Array(changes.keys), settings.fileContents, in: host.directory),
        .write(AppliedSettings(completed: settings).json, to: host.directory.appliedSettingsFile),
        .save(plan.withSettingValues(changes)),
      ]
    }
  }

  /// Writes values and files, and restarts the components that use them one at a time. If one
  /// fails, the host returns to its previous settings. `isResumed` means that an interrupted
  /// change may have left components with older flags or files.
  func write(
    _ changes: [String: String], files: [String: Bytes], isResumed: Bool, _ host: HostState
  )
    -> HostStep
  {
    let (changed, keys) = (plan.withSettingValues(changes), Array(changes.keys))
    let (directory, previous) = (host.directory, host.settingFiles.mapValues(\.contents))
    let reread = isResumed || keys.contains(SettingKey.scheduler) ? directory.schedulerFile : nil
    let apply: HostStep = [
      Self.writeFiles(keys, files, in: directory), .save(changed),
      HostProcesses(changed).applyChangedFlags(rereading: reread),
    ]
    let restart = HostProcesses(plan).applyChangedFlags(rereading: reread).recovering {
      .log(.error, "failed to return to the previous settings", ["error": "\($0)"])
    }
    let undo: HostStep = [Self.writeFiles(keys, previous, in: directory), .save(plan), restart]
    return [
      .file(.validate(.settings(changed))),
      apply.recovering { error in HostStep.when(!keys.isEmpty, undo).check { _ in throw error } },
    ]
  }

  // MARK: - The host agent

  /// Applies the cluster settings when it is this host's turn, and keeps its report up to date.
  func applyAndReport(_ records: ClusterRecords) -> HostStep {
    guard let record = plan.membership?.host, records.hostList.contains(record) else { return [] }
    let observe: HostStep = [.keys(.readCAs), .keys(.checkIssuers(plan)), readInventory]
    return observe.then { host in
      let (rollout, stored) = (records.settingsRollout, records.reports[record.uid])
      var current = stored ?? HostAgentReport(version: "")
      current.version = ProductVersion.text
      current.hasHostCertificates = host.certificates.hasHostUID
      let usesCAs =
        host.certificates.authorities == records.authorities && host.certificates.usesCurrentSigners
      current.caGeneration = usesCAs ? records.authorities?.generation ?? 0 : 0
      current.inventory = host.memory.inventory?.value.summary ?? HostInventory()
      let base = current
      @Sendable func saveIfChanged(_ report: HostAgentReport) -> HostStep {
        .when(report != stored || rollout.state(of: record) == .applying, save(report, of: record))
      }
      guard records.settings != nil else { return saveIfChanged(base) }
      return withLocalValues { applied, values, _ in
        // The ID includes the roles, because a new role may need a file that this host lacks.
        guard applied.isCurrent(rollout.id + "/\(record.roles)", local: values) else {
          return rollout.mayStart(record)
            ? takeTurn(as: record, reporting: base) : saveIfChanged(base)
        }
        var report = base
        (report.settingsID, report.state, report.reason) = (rollout.id, .applied, "")
        report.overrides =
          applied.settings.differences(with: values, inherited: applied.inherited).overrides
        return saveIfChanged(report)
      }
    }
  }

  /// The stored inventory only describes a host that is down, so it may be a minute old.
  private var readInventory: HostStep {
    .decide { host in
      if let time = host.memory.inventory?.time, host.clock.instant - time < .seconds(60) {
        return []
      }
      return HostStep.data(.readInventory(plan)).check {
        $0.memory.inventory = ($0.inventory, $0.clock.instant)
      }.ignoringErrors
    }
  }

  private func takeTurn(as record: Host, reporting base: HostAgentReport) -> HostStep {
    let lock: HostStep =
      plan.hasCAKeys
      ? .withStore(of: plan, Self.lock(for: record))
      : BootstrapClient(plan).callAnyServer(.lockSettings, [:]).check {
        $0.settings = ClusterSettings($0.response["settings"])
      }
    // Without the lock, the records were outdated. A report that is based on them could overwrite
    // a failure that this host has reported.
    let turn = lock.then { host in
      host.settings.map { .withReplacementLock(apply($0, as: record, reporting: base)) } ?? []
    }
    return HostStep.lockCommands().then { .when($0.files.plan == plan, turn) }
  }

  private func apply(_ settings: ClusterSettings, as record: Host, reporting base: HostAgentReport)
    -> HostStep
  {
    withLocalValues { applied, values, host in
      let (changes, overrides) = settings.differences(with: values, inherited: applied.inherited)
      @Sendable func report(_ state: HostAgentReport.State, _ reason: String = "") -> HostStep {
        var report = base
        (report.settingsID, report.overrides) = (settings.id, overrides)
        (report.state, report.reason) = (state, reason)
        let changed = changes.keys.sorted().commaSeparated
        let log: HostStep =
          state == .applied
          ? .log(.info, "applied the cluster settings", ["changed": changed])
          : .log(.warning, "failed to apply the cluster settings", ["error": reason])
        return [log, save(report, of: record)]
      }
      let file = host.directory.appliedSettingsFile
      var completed = settings
      completed.id += "/\(record.roles)"
      let change = write(
        changes, files: settings.fileContents, isResumed: applied.isInProgress, host)
      let steps: HostStep = [
        applied.beginning(changes, local: values).map { [.write($0.json, to: file), change] } ?? [],
        .write(AppliedSettings(completed: completed).json, to: file),
      ]
      let restartsMembers = changes[SettingKey.quota] != nil && !plan.members.isEmpty
      return HostStep.when(restartsMembers, HostUpgrade(plan).requireAllMembersServing).then { _ in
        steps.then({ _ in report(.applied) }, orElse: { report(.failed, $0.messageWithoutAdvice) })
      } orElse: { error in
        let delay = HostStep.update {
          $0.memory.nextSettingsAttempt = $0.clock.instant + .seconds(5)
        }
        return [delay, report(.waiting, error.messageWithoutAdvice)]
      }
    }
  }

  private func save(_ report: HostAgentReport, of record: Host) -> HostStep {
    plan.roles.isServer
      ? .withStore(of: plan, Self.save(report, of: record))
      : BootstrapClient(plan).callAnyServer(.report, report.json)
  }
}
