import Base
import ClusterCore
import CommandKit
import Linux

extension ClusterProcesses {
  /// Throws if a process on this host is too old to run with this binary. That includes the pod
  /// supervisors, which keep their version through upgrades.
  func requireSupportedVersions(_ plan: ClusterPlan) throws {
    // Ignore damaged files, because `keelson up` and the node agent repair them.
    let rows = (try? ProcessTable(in: directory).rows) ?? []
    var processes = try running(rows.map(\.name)).map {
      ("the running process \($0.name)", $0.process)
    }
    if let supervisor = try supervisor() {
      processes.append(("the cluster supervisor", supervisor))
    }
    for node in plan.nodes {
      processes += ((try? podSupervisors(of: node)) ?? []).map {
        ("a pod supervisor on node \(node) (PID \($0.pid))", $0)
      }
    }
    // Run each executable once, because a node can have hundreds of pod supervisors.
    var checked = [try Files.status("/proc/self/exe")]
    for (subject, process) in processes {
      // The process may have exited, or may not have executed Keelson yet.
      let program = KeelsonExecutable("/proc/\(process.pid)/exe")
      guard let file = try? Files.status(program.path),
        !checked.contains(where: { ($0.device, $0.inode) == (file.device, file.inode) }),
        let version = program.build.version
      else { continue }
      checked.append(file)
      if let violation = VersionSkew.liveUpgradeViolation(of: subject, version: version) {
        throw CommandError(violation)
      }
    }
  }
}
