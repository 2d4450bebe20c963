import JSON

/// Decides from the output of `keelson status -o json` whether a host may be rebooted.
struct RebootSafetyCheck: Sendable {
  let status: JSONValue

  /// The findings that do not reduce the cluster's ability to tolerate the loss of one host.
  private static let harmless: Set<HealthFinding.ID> = [
    .diskAlmostFull, .unreadableKeys, .historyFailing, .storeAlmostFull, .certificateExpiring,
    .backupFailed, .backupTooOld, .backupIncomplete, .backupNotEncrypted, .backupsPaused,
    .rehearsalFailed, .servedCertificateInvalid, .servedCertificateExpiring,
    .certificateOrderFailed, .notificationsFailing, .volumeFull, .componentProblem, .versionsDiffer,
    .backendUnreachable, .claimWithoutHost, .claimWithoutData, .dataWithoutClaim,
    .componentDegraded, .singleCAHolder, .reconcilerDown, .reconcilerFailing,
  ]

  /// The reason why the cluster is degraded, or nil if it is not.
  var degradation: String? {
    guard let findings = status["findings"]?.array else { return "'keelson status' has no result" }
    return findings.first {
      $0["id"]?.string.flatMap(HealthFinding.ID.init).map(Self.harmless.contains) != true
    }.map { $0["message"]?.string ?? "unknown problem" }
  }

  /// Returns what a healthy cluster would lack while the host is down, or nil if nothing.
  func outageReason(without host: Host) -> String? {
    let others = (status["hosts"]?.array ?? []).filter { $0["name"]?.string != host.name }
      .compactMap { $0["roles"]?.string.flatMap { HostRoles($0) } }
    if host.roles.contains(.store), status["store"]?["failureTolerance"]?.int64 ?? 0 < 1 {
      return "the store has no quorum"
    }
    let roles: [(HostRoles, String)] = [(.controlPlane, "control plane host"), (.node, "node")]
    return roles.first { role, _ in
      host.roles.contains(role) && !others.contains { $0.contains(role) }
    }.map { "the cluster has no \($1)" }
  }
}
