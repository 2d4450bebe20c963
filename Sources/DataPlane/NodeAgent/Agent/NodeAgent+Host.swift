import Base
import EventLoop
import Linux
import NodeAgentCore

/// Protects the host from its pods with security modules and cgroup limits.
extension NodeAgent {
  /// Returns the host's security modules, after loading the default AppArmor profile.
  static func prepareSecurityModules(logger: Logger) -> SecurityModules {
    var modules = ContainerHostProperties.ownModules
    // Only root can run containers.
    guard modules.hasAppArmor, Machine.userID == 0 else { return modules }
    do throws(HostOperationError) { try AppArmorProfile.loadDefaultProfile() } catch {
      modules.defaultProfileFailure = error.message
      logger.warn(
        "failed to load the default AppArmor profile; containers that do not specify a profile "
          + "run unconfined", ["error": error.message])
    }
    return modules
  }

  /// Returns the PID limit of each pod. Throws if the user set a limit that cannot be enforced.
  static func podPIDLimit(_ resources: NodeResourceSettings) throws(Failure) -> Int64? {
    let capacity: Int64
    let isEnforced: Bool
    do throws(Errno) {
      capacity = try HostResourceReader.pidCapacity() ?? 0
      isEnforced = HostProcessCgroups(hierarchy: try CgroupHierarchy.discover()).limitsPIDs
    } catch {
      guard resources.requiresPIDLimits else { return nil }
      throw .system("cannot read the host's PID limits", error)
    }
    if resources.requiresPIDLimits, !isEnforced {
      throw .configuration(
        "--pod-max-pids and PID reservations require write access to the pids cgroup controller; "
          + "enable the controller and run the node agent as root, or remove these settings")
    }
    if resources.hasReservation(.pid), resources.totalPodLimit(of: .pid, capacity: capacity) == 0 {
      throw .configuration(
        "--system-reserved and --kube-reserved must reserve fewer than the host's \(capacity) PIDs")
    }
    return resources.podPIDLimit(capacity: capacity)
  }

  /// Applies the resource reservations to the parent cgroup of all pods. That cgroup exists only
  /// while there are pods, so this is repeated when a container starts.
  func limitParentCgroup() {
    for setting in parentCgroupSettings {
      do throws(Errno) { try ParentCgroup.discover().apply(setting) } catch {
        // If the agent may not write cgroups, the node condition `LimitsUnkept` reports that.
        if [.notFound, .noDevice, .accessDenied].contains(error) { continue }
        logger.warn(
          "failed to set a limit on the parent cgroup of all pods",
          ["file": setting.file, "error": error])
      }
    }
  }
}
