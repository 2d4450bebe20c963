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
  let report: DoctorReport

  func run() async {
    await report.run("containers", checkContainerSupport)
    await report.run("disk", checkDisk)
    await report.run("ports", checkPorts)
    await report.run("firewall", checkFirewall)
    await report.run("nftables", checkUnmanagedChains)
    await report.run("registries", checkRegistries)
  }

  private func checkUnmanagedChains() throws {
    guard Machine.userID == 0 else { return }
    for chain in try NFTablesReader.unmanagedDropChains() {
      report.warn(
        "the chain '\(chain)' drops packets by default, and Keelson adds no rules to it",
        fix: "make sure that it accepts the cluster's traffic; see 'keelson help firewalls'")
    }
  }

  private func checkRegistries() {
    guard let problem = directory.registriesProblem else { return }
    report.fail(problem, fix: "fix the file; until then, every image pull fails")
  }

  private func checkContainerSupport() throws {
    if let plan, !plan.roles.contains(.node) { return }
    let usesProcesses = plan?.nodeSettings.runtime == .process
    guard Machine.userID == 0, !usesProcesses else {
      return report.warn(
        usesProcesses
          ? "pods run directly on the host, without containers, Services or cluster DNS"
          : "without root, only pods with the image \"none\" run, without Services or cluster DNS",
        fix: "to use containers, create the cluster as root with --runtime containers")
    }
    var planned = plan ?? ClusterPlan(token: "", members: [], nodes: [])
    planned.nodeSettings.runtime = .containers
    let problems = try HostPreflight(plan: planned, directory: directory).nodeProblems()
    for problem in problems { report.fail(problem.message, fix: problem.advice) }
    guard problems.isEmpty else { return }
    report.expect(
      plan?.network.isOn != false, "the host meets the requirements for pods",
      else: "the cluster has no pod network, so Services and cluster DNS do not work",
      fix: "run 'keelson up', which prints the reason on its 'network' line")
  }

  private func checkDisk() throws {
    var path = directory.path
    while !Files.exists(path), path.utf8.count > 1 { path = Files.directory(of: path) }
    let disk = try HostHealth.Disk(measuring: path)
    let (free, total) = (UInt64(disk.availableBytes), UInt64(disk.totalBytes))
    let text = "\(formatMebibytes(free)) of \(formatMebibytes(total)) free in \(path)"
    let fix = "free up disk space; pods are evicted when the disk is almost full"
    if plan == nil, free < HostShell.freeBytesMin { return report.fail(text, fix: fix) }
    guard disk.isAlmostFull else { return report.pass(text) }
    // For an existing cluster, the cluster checks report a disk that is almost full.
    if plan == nil { report.warn(text, fix: fix) }
  }

  /// Finds other programs on the ports of components that are not running.
  private func checkPorts() throws {
    guard let plan else { return }
    let processes = try ClusterProcesses(directory: directory)
    for listener in plan.listeners where try processes.process(listener.process) == nil {
      if Socket.isFree(listener.port, at: .loopbackV4) { continue }
      report.fail(
        "port \(listener.port), required by \(listener.process), is in use",
        fix: "stop the process that 'ss -ltnp sport = :\(listener.port)' shows")
    }
  }

  private func checkFirewall() throws {
    guard Machine.userID == 0 else { return }
    var planned = plan ?? ClusterPlan(token: "", members: [], nodes: [ClusterPlan.nodeName(0)])
    if plan == nil { planned.network.isOn = true }
    guard planned.membership != nil || planned.network.isOn else { return }
    let rules = try RequiredFirewallTraffic(planned, observing: HostFiles(in: directory)).rules
    let updates = try FirewallTable.detectTables().map { try $0.table.planUpdate(to: rules) }
      .filter { !$0.rules.isEmpty }
    guard !updates.isEmpty else {
      return report.pass("no iptables, ufw or firewalld rules drop packets by default")
    }
    let firewalls = "the host uses " + HostFirewall.firewallNames(of: updates)
    guard planned.network.addsFirewallRules else {
      return report.warn(
        "\(firewalls), and the cluster runs with --firewall-rules off",
        fix: "allow the cluster's traffic yourself ('keelson help firewalls'), "
          + "or run 'keelson up --firewall-rules on'")
    }
    guard plan != nil, try ClusterProcesses(directory: directory).isSupervised() else {
      return report.pass("\(firewalls); 'keelson up' adds the rules that the cluster needs")
    }
    let outdated = updates.filter { $0.script != nil }
    report.expect(
      outdated.isEmpty, HostFirewall.summary(of: updates).joined(separator: "\n"),
      else:
        "the cluster's rules in \(HostFirewall.firewallNames(of: outdated)) are missing or out of date",
      fix: "run 'keelson up'; for the cause, see \(directory.logFile(of: "supervise"))")
  }
}
