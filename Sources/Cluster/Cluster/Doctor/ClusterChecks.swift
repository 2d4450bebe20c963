import Base
import ClusterCore
import CommandKit
import EventLoop
import JSON
import Linux
import NodeAgent
import Objects
import StoreClient

/// The checks of `keelson doctor` for an existing cluster.
struct ClusterChecks {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop

  func run(into report: inout DoctorReport) async {
    await report.check("certificates") { try certificates() }
    var isRunning = false
    await report.check("components") {
      isRunning = try ClusterProcesses(folder: directory).isSupervised()
      guard isRunning else {
        let command = plan.isStoreOnly ? "keelson store up" : "keelson up"
        return [.failed("the cluster supervisor is not running", fix: "run '\(command)'")]
      }
      let problems = try await ClusterStatus.read(plan, folder: directory, loop: loop)
        .problems(in: directory)
      return problems.isEmpty ? [.passed("all components on this host are healthy")] : problems
    }
    guard isRunning else { return }
    await report.check("hosts") { try hosts() }
    await report.check("nodes") { try await nodes() }
    await report.check("pod network") {
      let check = PodNetworkCheck(plan: plan, directory: directory, loop: loop)
      return try await check.run(timeout: .seconds(5)).map { [.passed($0)] } ?? []
    }
  }

  private func certificates() throws -> [Finding] {
    let table = try directory.withFilesLocked {
      try CertificateTable(plan, folder: directory, now: Machine.wallTime())
    }
    if table.isSound { return [.passed("all certificates are valid")] }
    return [
      .failed(
        "a certificate is missing, invalid or overdue for renewal; 'keelson certs' lists them",
        fix: "check the host's clock, then run 'keelson certs renew'")
    ]
  }

  /// Connects to each port that this host uses on the other hosts.
  private func hosts() throws -> [Finding] {
    let hosts = try plan.otherHosts(in: directory)
    guard !hosts.isEmpty else { return [] }
    let findings = hosts.compactMap { host -> Finding? in
      // One finding for each host keeps the check short if the host is down.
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
    let member = ClusterPlan.Member(of: host, hasNodePort: !plan.hasOneAuthority)
    var ports: [UInt16] = []
    if host.roles.contains(.store) {
      ports.append(plan.roles.isServer ? member.clientPort : member.portForNodes(at: host.address))
      if plan.roles.contains(.store) { ports.append(member.peerPort) }
    }
    if host.roles.contains(.controlPlane) { ports += [Membership.apiPort, Membership.keeperPort] }
    if host.roles.contains(.node), plan.roles.contains(.controlPlane) {
      ports.append(Membership.agentPort)
    }
    return ports
  }

  private func nodes() async throws -> [Finding] {
    guard plan.roles.contains(.controlPlane) else { return [] }
    let access = StoreAccess(plan: plan, folder: directory, loop: loop)
    let store = HostStore(try access.client(timeout: .seconds(5)))
    let nodes = try await store.closing {
      try await ObjectAccess(client: store.client).list(.node, in: nil).objects
    }
    let findings = nodes.flatMap { node in
      (node.json["status"]?["conditions"]?.array ?? []).compactMap { condition -> Finding? in
        let (type, status) = (condition["type"]?.string ?? "", condition["status"]?.string ?? "")
        let isProblem =
          type == "Ready" ? status != "True" : type.hasSuffix(bytes: "Pressure") && status == "True"
        guard isProblem else { return nil }
        return .failed(
          "node \(node.meta.name) has the condition \(type)=\(status): "
            + (condition["message"]?.string ?? ""),
          fix: "run 'keelson why node/\(node.meta.name)'")
      }
    }
    return findings.isEmpty ? [.passed("\(nodes.count) of \(nodes.count) are ready")] : findings
  }
}
