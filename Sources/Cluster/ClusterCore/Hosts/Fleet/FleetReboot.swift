import Base
import JSON

/// Reboots hosts one at a time. The cluster must be healthy before and after each reboot.
public struct FleetReboot: Sendable {
  /// The host that reports the cluster's status, and drains the nodes.
  private let controlPlane: RemoteHost
  /// The timeout for each drain, each boot and each wait for the cluster to become healthy.
  private let timeout: Duration

  /// Reboots the hosts that have these names, or all hosts if there are none.
  public static func steps(
    for names: [String], among hosts: [RemoteHost], allowsDowntime: Bool, timeout: Duration
  ) throws -> HostStep {
    if let unknown = names.first(where: { name in !hosts.contains { $0.name == name } }) {
      throw InvalidFlagError("the inventory file has no host \"\(unknown)\"")
    }
    // The first host of an inventory is a control plane host.
    guard let fleet = hosts.first.map({ Self(controlPlane: $0, timeout: timeout) }) else {
      return []
    }
    let selected = hosts.filter { names.isEmpty || names.contains($0.name) }
    return fleet.withStatus { before in
      [
        try .forEach(selected) {
          try requireRebootable($0, before, allowsDowntime: allowsDowntime)
        },
        .forEach(selected) { host in
          fleet.withStatus {
            try requireHealth($0, toReboot: host)
            return fleet.reboot(host, drains: before.outageReason(without: host.host) == nil)
          }
        },
      ]
    }
  }

  private static func requireRebootable(
    _ host: RemoteHost, _ check: RebootSafetyCheck, allowsDowntime: Bool
  ) throws -> HostStep {
    try requireHealth(check, toReboot: host)
    if !allowsDowntime, let loss = check.outageReason(without: host.host) {
      throw CommandError(
        "refusing to reboot \(host.name): \(loss) while it is down",
        advice: "to reboot it anyway, add --allow-downtime")
    }
    return host.withState {
      if $0.service?.isEnabledAndActive == true { return [] }
      throw CommandError(
        "refusing to reboot \(host.name): it does not start Keelson at boot",
        advice: "run 'keelson fleet apply'; the host must use systemd")
    }
  }

  private static func requireHealth(_ check: RebootSafetyCheck, toReboot host: RemoteHost) throws {
    guard let reason = check.degradation else { return }
    throw CommandError(
      "refusing to reboot \(host.name): \(reason)",
      advice: "fix the problems that 'keelson status' shows, then run the command again")
  }

  private func reboot(_ host: RemoteHost, drains: Bool) -> HostStep {
    let isNode = host.host.roles.contains(.node)
    let drain = controlPlane.run(
      "keelson hosts __drain \(host.name) --timeout \(timeout.goText)",
      timeout: timeout + .seconds(60))
    let checkHealth = withStatus {
      guard let reason = $0.degradation else { return [] }
      throw CommandError(reason)
    }
    return [
      .when(isNode && drains, [drain, .report(host.name, "drained")]),
      restart(host), .report(host.name, "rebooted"), wait(for: host, until: checkHealth),
      .when(isNode, controlPlane.run("keelson hosts __uncordon \(host.name)")),
      .report(host.name, "the cluster is healthy"),
    ]
  }

  private func restart(_ host: RemoteHost) -> HostStep {
    let readBootID = host.run("echo keelson-boot $(cat /proc/sys/kernel/random/boot_id)")
    return readBootID.then { state in
      let boot = state.markedOutput("boot")
      @Sendable func awaitBoot(after failure: String) -> HostStep {
        let pending = CommandError("it has not booted again" + failure)
        let check = readBootID.recovering { _ in throw pending }.check {
          if [nil, boot].contains($0.markedOutput("boot")) { throw pending }
        }
        return wait(for: host, until: check)
      }
      // The connection may end before the command returns.
      return host.run("systemctl reboot").then { _ in
        awaitBoot(after: "")
      } orElse: {
        awaitBoot(after: ": " + $0.messageWithoutAdvice)
      }
    }
  }

  private func wait(for host: RemoteHost, until check: HostStep) -> HostStep {
    check.retrying(within: timeout, every: .seconds(2)).recovering {
      throw CommandError(
        "timed out waiting for \(host.name): \($0.messageWithoutAdvice)",
        advice: "fix the host, run 'kubectl uncordon \(host.name)', and name the remaining hosts "
          + "in the next 'keelson fleet reboot'")
    }
  }

  /// Decides from the cluster's status. A fixed first line separates it from any login banner.
  private func withStatus(_ decide: @escaping @Sendable (RebootSafetyCheck) throws -> HostStep)
    -> HostStep
  {
    controlPlane.run("echo keelson-status; keelson status -o json || true").then {
      let lines = ($0.contents?.text ?? "").split(byte: "\n").drop { $0 != "keelson-status" }
      let status = Bytes(lines.dropFirst().joined(separator: "\n")).json
      return try decide(RebootSafetyCheck(status: status ?? .null))
    }
  }
}
