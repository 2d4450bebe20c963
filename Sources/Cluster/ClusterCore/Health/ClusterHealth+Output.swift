import Base
public import JSON

/// The output formats of `keelson status`.
extension ClusterHealth {
  // MARK: - Text

  /// The summary of the cluster, the table of hosts and the findings.
  public var text: String {
    var summaryRows = [["Store:", storeText]]
    if let largest = store.largest {
      let alarms = store.alarmNames.isEmpty ? "none" : store.alarmNames.joined(separator: ", ")
      summaryRows += [["Size:", largest.quotaUsageText], ["Alarms:", alarms]]
    }
    if let api = snapshot.apiAddress {
      let holders =
        apiAddressHolders.isEmpty ? "unknown" : apiAddressHolders.joined(separator: ", ")
      summaryRows.append(["Virtual IP:", "\(api.address), holder \(holders)"])
    }
    if !snapshot.omitsOtherHosts { summaryRows.append(["Backup:", backupText]) }
    if let last = scheduledBackups.compactMap(\.lastTestRestore).max(by: { $0.time < $1.time }) {
      let age = now.timeText(since: last.time)
      summaryRows.append(["Rehearsal:", "\(last.outcome.rawValue) \(age) ago: \(last.message)"])
    }
    let titles = ["HOST", "STATUS", "VERSION", "NODE", "DISK FREE", "CLOCK", "CERTS", "CA"]
    let parts = [
      TextTable.indented.text(summaryRows.map { $0.map(\.printable) }),
      TextTable.indented.text([titles] + snapshot.hosts.map { tableRow($0).map(\.printable) }),
      findings.map(\.text).joined(), conclusion + "\n",
    ]
    return parts.filter { !$0.isEmpty }.joined(separator: "\n")
  }

  private var conclusion: String {
    let count = findings.count { $0.severity != .info }
    if count > 0 { return "\(UnitFormatter.pluralized(count, "problem")) found." }
    if findings.contains(where: { $0.id == .notChecked }) {
      return "No problems found, but some hosts could not be checked."
    }
    return "No problems found" + (snapshot.omitsOtherHosts ? " on this host" : "")
      + (snapshot.usesCNIPlugins ? ", but the pod network is not tested." : ".")
  }

  private var storeText: String {
    guard let hasQuorum = store.hasQuorum else { return "not reachable from this host" }
    guard let tolerance = store.failureTolerance else { return "has quorum" }
    let count = "\(store.healthyVoterCount) of \(store.voterCount) members healthy"
    guard hasQuorum else { return "no quorum, no leader" }
    return "\(count), leader \(store.leader?.name ?? "unknown"), tolerates "
      + (tolerance == 0 ? "no failure" : UnitFormatter.pluralized(tolerance, "failure"))
  }

  private var backupText: String {
    guard snapshot.backups != nil else { return "unknown" }
    guard let (host, success) = lastBackup else { return "none yet" }
    let schedule = scheduledBackups.isEmpty ? "; no scheduled backups" : ""
    return "\(now.timeText(since: success.time)) ago, \(success.location)"
      + (isSingleHost ? "" : " (\(host))")
      + (success.omittedVolumes.map { "; incomplete, without \($0.text)" } ?? "") + schedule
      + (scheduledBackups.contains(where: \.needsKeyExport)
        ? "; a copy needs the key from 'keelson backups export-key FILE'" : "")
  }

  /// The ID of the host's first problem, `OK`, or `Unknown` if the host did not report.
  private func status(of host: ObservedHost) -> String {
    allFindings.first { $0.host == host.name && $0.severity != .info }?.id.rawValue
      ?? (host.report == nil ? "Unknown" : "OK")
  }

  private func tableRow(_ host: ObservedHost) -> [String] {
    let start = [host.name, status(of: host), host.version ?? "?", nodeText(host)]
    guard let report = host.report else { return start + ["?", "?", "?", "?"] }
    func earliestExpiryText(isCA: Bool) -> String {
      let end = report.certificates.filter { $0.isCA == isCA }.compactMap { $0.lifetime?.end }.min()
      return end?.timeText(since: report.time) ?? "-"
    }
    let offset = clockSkew(of: host)
    return start + [
      report.disks.map(\.availableBytes).min().map(UnitFormatter.formatBytes) ?? "?",
      (offset < 0 ? "-" : "+") + UnitFormatter.formatDuration(seconds: abs(offset)),
      earliestExpiryText(isCA: false), earliestExpiryText(isCA: true),
    ]
  }

  private func nodeText(_ host: ObservedHost) -> String {
    guard !host.nodes.isEmpty else {
      return host.roles.contains(.node) && host.report?.reachesStore != true ? "?" : "-"
    }
    let ready = host.nodes.count { $0.hasHeartbeat && $0.notReady == nil }
    // A node's heartbeat key remains in the store for a few seconds after its host fails.
    let isDown = [HealthFinding.ID.hostUnreachable, .hostStopped].map(\.rawValue).contains(
      status(of: host))
    if ready > 0, isDown, host.report == nil { return "?" }
    let state =
      host.nodes.count > 1 ? "\(ready)/\(host.nodes.count) Ready" : ready > 0 ? "Ready" : "NotReady"
    return ([state] + Set(host.nodes.flatMap(\.pressures)).sorted()).joined(separator: ",")
  }

  // MARK: - JSON

  public var json: JSONValue {
    let store: JSONValue = [
      "hasQuorum": store.hasQuorum.json, "failureTolerance": store.failureTolerance.json,
      "leader": (store.leader?.name).json, "summary": .string(storeText),
      "sizeBytes": (store.largest?.sizeBytes).json, "quotaBytes": (store.largest?.quotaBytes).json,
      "alarms": store.alarmNames.json, "members": store.members.json,
    ]
    let backup: JSONValue = [
      "summary": .string(backupText),
      "ageSeconds": lastBackup.map { now.seconds(since: $0.success.time) }.json,
      "records": snapshot.backups.json,
    ]
    return [
      "needsAction": .bool(needsAction), "findings": .array(findings.map(\.json)),
      "consequences": .array(allFindings.filter { $0.cause != nil }.map(\.json)), "store": store,
      "backup": backup, "hosts": .array(snapshot.hosts.map(json(of:))),
    ]
  }

  private func json(of host: ObservedHost) -> JSONValue {
    [
      "name": .string(host.name), "address": .string(host.address),
      "roles": .string("\(host.roles)"), "status": .string(status(of: host)),
      "version": host.version.json, "nodes": host.nodes.json,
      "clockOffsetSeconds": host.report.map { _ in clockSkew(of: host) }.json,
      "report": host.report.json,
    ]
  }

  // MARK: - Prometheus

  /// The findings in the Prometheus text format. Messages contain changing numbers, so they are not
  /// labels.
  public var metrics: String {
    var seen: Set<String> = []
    let series = allFindings.map { finding in
      let labels = [
        ("id", finding.id.rawValue), ("severity", finding.severity.rawValue),
        ("host", finding.host), ("subject", finding.subject),
        ("cause", finding.cause?.rawValue ?? ""),
      ]
      let pairs = labels.filter { !$1.isEmpty }.map { "\($0)=\"\(Self.escapedLabelValue($1))\"" }
      return "keelson_status_finding{\(pairs.joined(separator: ","))} 1\n"
    }
    return """
      # HELP keelson_status_needs_action 1 if keelson status found a problem, otherwise 0.
      # TYPE keelson_status_needs_action gauge
      keelson_status_needs_action \(needsAction ? 1 : 0)
      # HELP keelson_status_finding Always 1, for each finding of keelson status.
      # TYPE keelson_status_finding gauge

      """ + series.filter { seen.insert($0).inserted }.joined()
  }

  private static func escapedLabelValue(_ value: String) -> String {
    value.replacing(bytes: "\\", with: "\\\\").replacing(bytes: "\"", with: "\\\"")
      .replacing(bytes: "\n", with: "\\n")
  }
}

extension HealthFinding {
  fileprivate var json: JSONValue {
    [
      "id": .string(id.rawValue), "severity": .string(severity.rawValue), "host": .string(host),
      "subject": .string(subject), "message": .string(message), "fix": .string(fix),
      "cause": (cause?.rawValue).json,
    ]
  }
}
