import Base
import ClusterCore
import CommandKit
import Linux
import NodeAgent
import NodeAgentCore

/// The checks of `keelson doctor` that need no running cluster.
struct HostChecks {
  let plan: ClusterPlan?
  let directory: ClusterDirectory

  func run(into report: inout DoctorReport) async {
    await report.runCheck("containers") { try checkContainerSupport() }
    await report.runCheck("disk") { try checkDisk() }
    await report.runCheck("ports") { try checkPorts() }
    await report.runCheck("firewall") { try checkFirewall() }
    await report.runCheck("nftables") { try checkUnmanagedChains() }
    await report.runCheck("registries") { try checkRegistries() }
  }

  private func checkUnmanagedChains() throws -> [CheckResult] {
    guard Machine.userID == 0 else { return [] }
    return try NFTablesReader.unmanagedDropChains().map {
      .warning(
        "the chain '\($0)' drops packets by default, and Keelson adds no rules to it",
        fix: "make sure that it accepts the cluster's traffic; see 'keelson help firewalls'")
    }
  }

  private func checkRegistries() throws -> [CheckResult] {
    guard let problem = directory.registriesProblem else { return [] }
    return [.failed(problem, fix: "fix the file; until then, every image pull fails")]
  }

  private func checkContainerSupport() throws -> [CheckResult] {
    if let plan, !plan.roles.contains(.node) { return [] }
    let usesProcesses = plan?.nodeSettings.runtime == .process
    guard Machine.userID == 0, !usesProcesses else {
      return [
        .warning(
          usesProcesses
            ? "pods run directly on the host, without containers, Services or cluster DNS"
            : "without root, only pods with the image \"none\" run, without Services or cluster DNS",
          fix: "to use containers, create the cluster as root with --runtime containers")
      ]
    }
    var planned = plan ?? ClusterPlan(token: "", members: [], nodes: [])
    planned.nodeSettings.runtime = .containers
    var findings = try HostPreflight(plan: planned, directory: directory).nodeProblems().map {
      CheckResult.failed($0.message, fix: $0.advice)
    }
    if findings.isEmpty, plan?.network.isOn == false {
      findings.append(
        .failed(
          "the cluster has no pod network, so Services and cluster DNS do not work",
          fix: "run 'keelson up', which prints the reason on its 'network' line"))
    }
    return findings.isEmpty ? [.passed("the host meets the requirements for pods")] : findings
  }

  private func checkDisk() throws -> [CheckResult] {
    var path = directory.path
    while !Files.exists(path), path.utf8.count > 1 { path = Files.directory(of: path) }
    let disk = try HostHealth.Disk(measuring: path)
    let (free, total) = (UInt64(disk.availableBytes), UInt64(disk.totalBytes))
    let text = "\(formatMebibytes(free)) of \(formatMebibytes(total)) free in \(path)"
    let fix = "free up disk space; pods are evicted when the disk is almost full"
    // For an existing cluster, the cluster checks report a disk that is almost full.
    if plan != nil { return disk.isAlmostFull ? [] : [.passed(text)] }
    if free < HostShell.freeBytesMin { return [.failed(text, fix: fix)] }
    return [disk.isAlmostFull ? .warning(text, fix: fix) : .passed(text)]
  }

  /// Finds other programs on the ports of components that are not running.
  private func checkPorts() throws -> [CheckResult] {
    guard let plan else { return [] }
    let processes = try ClusterProcesses(directory: directory)
    let usedPorts = try plan.listeners.filter {
      try processes.process($0.process) == nil && !Socket.isFree($0.port, at: .loopbackV4)
    }
    return usedPorts.map {
      .failed(
        "port \($0.port), required by \($0.process), is in use",
        fix: "stop the process that 'ss -ltnp sport = :\($0.port)' shows")
    }
  }

  private func checkFirewall() throws -> [CheckResult] {
    guard Machine.userID == 0 else { return [] }
    var planned = plan ?? ClusterPlan(token: "", members: [], nodes: [ClusterPlan.nodeName(0)])
    if plan == nil { planned.network.isOn = true }
    guard planned.membership != nil || planned.network.isOn else { return [] }
    let rules = try RequiredFirewallTraffic(planned, observing: HostFiles(in: directory)).rules
    let updates = try FirewallTable.detectTables().map { try $0.table.planUpdate(to: rules) }
      .filter { !$0.rules.isEmpty }
    guard !updates.isEmpty else {
      return [.passed("no iptables, ufw or firewalld rules drop packets by default")]
    }
    let names = HostFirewall.firewallNames(of: updates)
    guard planned.network.addsFirewallRules else {
      return [
        .warning(
          "the host uses \(names), and the cluster runs with --firewall-rules off",
          fix: "allow the cluster's traffic yourself ('keelson help firewalls'), "
            + "or run 'keelson up --firewall-rules on'")
      ]
    }
    guard plan != nil, try ClusterProcesses(directory: directory).isSupervised() else {
      return [.passed("the host uses \(names); 'keelson up' adds the rules that the cluster needs")]
    }
    let outdated = updates.filter { $0.script != nil }
    guard outdated.isEmpty else {
      return [
        .failed(
          "the cluster's rules in \(HostFirewall.firewallNames(of: outdated)) are missing or out of date",
          fix: "run 'keelson up'; for the cause, see \(directory.logFile(of: "supervise"))")
      ]
    }
    return [.passed(HostFirewall.summary(of: updates).joined(separator: "\n"))]
  }
}
