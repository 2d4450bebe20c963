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
  let report: DoctorReport

  var store: StoreClientFactory { StoreClientFactory(plan: plan, directory: directory, loop: loop) }

  func run(isForProduction: Bool) async {
    await report.run("cluster", checkHealth)
    guard (try? ClusterProcesses(directory: directory).isSupervised()) == true else { return }
    await report.run("privileges") { try checkPrivileges(isForProduction: isForProduction) }
    await report.run("hosts", checkHostConnectivity)
    await report.run("pod network", checkPodNetwork)
  }

  private func checkHealth() async throws {
    let health = try await ClusterObserver(plan: plan, directory: directory, loop: loop).health()
    if health.findings.isEmpty { report.pass("'keelson status' finds no problems") }
    for finding in health.findings {
      let fix = finding.fix.split(byte: "\n").joined(separator: "; ")
      report.problem(finding.message, fix: fix, isFailure: finding.severity != .info)
    }
  }

  private func checkPodNetwork() async throws {
    let test = HostStep.testPodNetwork(of: plan, includesOtherHosts: true, timeout: .seconds(5))
    guard let result = try await directory.run(test, loop: loop).network.podTest?.summary else {
      return
    }
    guard plan.nodeSettings.usesCNIPlugins else { return report.pass(result) }
    report.warn(result, fix: "test connections between your pods with 'keelson net check'")
  }

  private func checkPrivileges(isForProduction: Bool) throws {
    guard Machine.userID == 0 else { return }
    guard let (text, fix) = try PrivilegeDropper.runningAsRootProblem(in: directory) else {
      return report.pass("the store, the control plane, DNS and the add-ons run without root")
    }
    report.problem(text, fix: fix, isFailure: isForProduction)
  }

  /// Connects to each port that this host uses on the other hosts.
  private func checkHostConnectivity() throws {
    let hosts = try plan.otherHosts(in: directory)
    let earlierFailures = report.failureCount
    for host in hosts {
      for port in ports(on: host) {
        do throws(Errno) {
          try TestPod.connectFromHost(to: IPEndpoint(host.address, port: port))
        } catch {
          report.fail(
            "cannot connect to TCP port \(port) of \(host.name) (\(host.address)): "
              + error.description.lowercased(),
            fix: "run 'keelson doctor' on \(host.name), and check the firewalls between the hosts; "
              + "if the host no longer exists, run 'keelson hosts remove \(host.name)'")
          // Skip the other ports, so that the check stays fast if the host is down.
          break
        }
      }
    }
    guard !hosts.isEmpty, report.failureCount == earlierFailures else { return }
    report.pass("the other hosts' cluster ports are reachable")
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
