import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux
import NodeAgent

/// The checks of `keelson doctor` for an existing cluster.
struct ClusterChecks {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  let isForProduction: Bool

  func run(into report: inout DoctorReport) async {
    await report.runCheck("cluster") {
      let health = try await ClusterObserver(plan: plan, directory: directory, loop: loop).health()
      let results = health.findings.map { finding -> CheckResult in
        let fix = finding.fix.split(byte: "\n").joined(separator: "; ")
        return finding.severity == .info
          ? .warning(finding.message, fix: fix) : .failed(finding.message, fix: fix)
      }
      return results.isEmpty ? [.passed("'keelson status' finds no problems")] : results
    }
    guard (try? ClusterProcesses(directory: directory).isSupervised()) == true else { return }
    await report.runCheck("privileges") { try checkPrivileges() }
    await report.runCheck("hosts") { try checkHostConnectivity() }
    await report.runCheck("pod network") {
      let check = PodNetworkCheck(
        plan: plan, directory: directory, loop: loop, includesOtherHosts: true)
      guard let result = try await check.run(timeout: .seconds(5)) else { return [] }
      guard plan.nodeSettings.usesCNIPlugins else { return [.passed(result)] }
      return [.warning(result, fix: "test connections between your pods with 'keelson net check'")]
    }
  }

  private func checkPrivileges() throws -> [CheckResult] {
    guard Machine.userID == 0 else { return [] }
    guard let (text, fix) = try PrivilegeDropper.runningAsRootProblem(in: directory) else {
      return [.passed("the store, the control plane, DNS and the add-ons run without root")]
    }
    return [isForProduction ? .failed(text, fix: fix) : .warning(text, fix: fix)]
  }

  /// Connects to each port that this host uses on the other hosts.
  private func checkHostConnectivity() throws -> [CheckResult] {
    let hosts = try plan.otherHosts(in: directory)
    guard !hosts.isEmpty else { return [] }
    let findings = hosts.compactMap { host -> CheckResult? in
      // Report only the first unreachable port of each host, so that the check stays fast if the
      // host is down.
      for port in ports(on: host) {
        do throws(Errno) {
          try TestPod.connectFromHost(to: IPEndpoint(host.address, port: port))
        } catch {
          return .failed(
            "cannot connect to TCP port \(port) of \(host.name) (\(host.address)): "
              + error.description.lowercased(),
            fix: "run 'keelson doctor' on \(host.name), and check the firewalls between the hosts; "
              + "if the host no longer exists, run 'keelson hosts remove \(host.name)'")
        }
      }
      return nil
    }
    return findings.isEmpty ? [.passed("the other hosts' cluster ports are reachable")] : findings
  }

  private func ports(on host: Host) -> [UInt16] {
    let member = ClusterPlan.Member(of: host, hasNodePort: !plan.hasSingleCA)
    var ports: [UInt16] = []
    if host.roles.contains(.store) {
      ports.append(plan.roles.isServer ? member.clientPort : member.portForNodes(at: host.address))
      if plan.roles.contains(.store) { ports.append(member.peerPort) }
    }
    if host.roles.contains(.controlPlane) {
      ports += [HostMembership.apiPort, HostMembership.hostAgentPort]
    }
    if host.roles.contains(.node), plan.roles.contains(.controlPlane) {
      ports.append(HostMembership.agentPort)
    }
    return ports
  }
}
