import Base
import ClusterCore
import CommandKit
import EventLoop
import JSON

/// Reboots hosts one at a time. The cluster must be healthy before and after each reboot.
struct FleetReboot {
  let hosts: [RemoteHost]
  let allowsDowntime: Bool
  /// The timeout for each drain, each boot and each wait for the cluster to become healthy.
  let timeout: Duration
  let loop: EventLoop
  let steps = StepPrinter()

  private static let readBootID = "echo keelson-boot $(cat /proc/sys/kernel/random/boot_id)"

  func run(_ names: [String]) async throws {
    if let unknown = names.first(where: { name in !hosts.contains { $0.name == name } }) {
      throw InvalidFlagError("the inventory file has no host \"\(unknown)\"")
    }
    guard let controlPlaneHost = hosts.first(where: { $0.entry.host.roles.contains(.controlPlane) })
    else { throw InvalidFlagError("the inventory file has no control plane host") }
    let selected = hosts.filter { names.isEmpty || names.contains($0.name) }
    let before = try readClusterStatusForReboot(on: controlPlaneHost)
    for host in selected { try requireRebootable(host, before) }
    for host in selected {
      if let reason = try readClusterStatusForReboot(on: controlPlaneHost).degradation {
        throw Self.degradedClusterError(reason, host)
      }
      try await reboot(
        host, controlPlaneHost: controlPlaneHost,
        drains: before.outageReason(without: host.entry.host) == nil)
    }
  }

  private func requireRebootable(_ host: RemoteHost, _ check: RebootSafetyCheck) throws {
    if let reason = check.degradation { throw Self.degradedClusterError(reason, host) }
    if !allowsDowntime, let loss = check.outageReason(without: host.entry.host) {
      throw CommandError(
        "refusing to reboot \(host.name): \(loss) while it is down",
        advice: "to reboot it anyway, add --allow-downtime")
    }
    guard try host.readHostState(files: []).service?.isEnabledAndActive == true else {
      throw CommandError(
        "refusing to reboot \(host.name): it does not start Keelson at boot",
        advice: "run 'keelson fleet apply'; the host must use systemd")
    }
  }

  private static func degradedClusterError(_ reason: String, _ host: RemoteHost) -> CommandError {
    CommandError(
      "refusing to reboot \(host.name): \(reason)",
      advice: "fix the problems that 'keelson status' shows, then run the command again")
  }

  private func reboot(_ host: RemoteHost, controlPlaneHost: RemoteHost, drains: Bool) async throws {
    let isNode = host.entry.host.roles.contains(.node)
    if isNode, drains {
      try controlPlaneHost.runShellCommand(
        "keelson hosts __drain \(host.name) --timeout \(timeout.goText)",
        timeout: timeout + .seconds(60))
      steps.printStep(host.name, "drained")
    }
    let boot = try bootID(of: host)
    // The connection may end before the command returns.
    var lastError = ""
    do { try host.runShellCommand("systemctl reboot") } catch {
      lastError = error.messageWithoutAdvice
    }
    try await loop.pollUntil(within: timeout, every: .seconds(2)) {
      timeoutError(
        at: host, "it has not booted again" + (lastError.isEmpty ? "" : ": " + lastError))
    } _: {
      (try? bootID(of: host)).flatMap { $0 == boot ? nil : true }
    }
    steps.printStep(host.name, "rebooted")
    try await loop.pollUntil(within: timeout, every: .seconds(2)) {
      timeoutError(at: host, lastError)
    } _: { () -> Bool? in
      do {
        guard let reason = try readClusterStatusForReboot(on: controlPlaneHost).degradation else {
          return true
        }
        lastError = reason
      } catch {
        lastError = error.messageWithoutAdvice
      }
      return nil
    }
    if isNode { try controlPlaneHost.runShellCommand("keelson hosts __uncordon \(host.name)") }
    steps.printStep(host.name, "the cluster is healthy")
  }

  private func timeoutError(at host: RemoteHost, _ reason: String) -> CommandError {
    CommandError(
      "timed out waiting for \(host.name): \(reason)",
      advice: "fix the host, run 'kubectl uncordon \(host.name)', and name the remaining hosts in "
        + "the next 'keelson fleet reboot'")
  }

  private func bootID(of host: RemoteHost) throws -> String? {
    try host.runShellCommand(Self.readBootID).split(whereSeparator: \.isNewline)
      .last { $0.hasPrefix("keelson-boot ") }.map(String.init)
  }

  /// Reads the cluster status. A fixed first line separates it from any login banner.
  private func readClusterStatusForReboot(on controlPlaneHost: RemoteHost) throws
    -> RebootSafetyCheck
  {
    let output = try controlPlaneHost.runShellCommand(
      "echo keelson-status; keelson status -o json || true")
    let lines = output.split(byte: "\n").drop { $0 != "keelson-status" }.dropFirst()
    return RebootSafetyCheck(
      status: (try? JSONValue(parsing: Bytes(lines.joined(separator: "\n")))) ?? .null)
  }

}
