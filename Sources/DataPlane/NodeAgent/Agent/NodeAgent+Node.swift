import Base
import EventLoop
import ImageStore
import Linux
import NodeAgentCore

extension NodeAgent {
  static let nodeReportInterval = Duration.seconds(60)

  /// Reads the host's properties. The store is updated only if they have changed.
  func reportNodeStatus() {
    do throws(Errno) {
      var isolation = try readIsolationSupport()
      var hostInfo = try HostInfo.read(directory: configuration.directory)
      do throws(HostOperationError) {
        let runtime = try prerequisiteExecutor.findOCIRuntime().get()
        if cni == nil { try PodNetworkRequirements.checkHost() }
        if configuration.runtime == .containers { hostInfo.runtimeVersion = runtime.version }
      } catch {
        isolation.containerSupportError = error.message
      }
      if configuration.runtime == .containers {
        hostInfo.hugePages = HugePagePools.pageCountsBySize(try ParentCgroup.discover().hierarchy)
      }
      var report = NodeReport(
        node: configuration.node, address: configuration.address, hostInfo: hostInfo,
        isolation: isolation)
      let resources = configuration.resources
      report.allocatable = resources.allocatable(on: hostInfo, eviction: configuration.eviction)
      report.podsMax = resources.podsMax
      report.registration = configuration.registration
      report.isRegistered = registration.isRegistered
      report.runtimeHandlers = configuration.runtimeHandlers.resolvingInstalledHandlers(
        isInstalled: OCIRuntime.isInstalled)
      parentCgroupSettings = resources.parentCgroupSettings(
        try ParentCgroup.discover().version, on: hostInfo,
        pidCapacity: resources.hasReservation(.pid) ? try HostResourceReader.pidCapacity() : nil)
      limitParentCgroup()
      report.port = agentPort.map { Int($0.address.port) }
      report.enforcesPolicies =
        policies != nil && configuration.runtime == .containers
        && !prerequisiteExecutor.executor.network.bridgeFilter.isUnavailable
      report.networkProblem = cni?.problem
      report.diskProblem = storage?.diskProblem
      report.ipv6Address = configuration.network.ipv6?.nodeAddress
      report.podRanges = configuration.network.families.map(\.podRange)
      report.images = prerequisiteExecutor.images.listImages().map(NodeReport.Image.init)
      if configuration.runtime == .containers { try setStorageAndPluginStatus(in: &report) }
      host.enqueue(.nodeReport(report))
    } catch {
      logger.error("failed to read the host information for the node status", ["error": error])
    }
  }

  private func setStorageAndPluginStatus(in report: inout NodeReport) throws(Errno) {
    let space = try Files.fileSystemSpace(configuration.directory)
    let deleted = DeletedVolumeStore(in: NodeDirectory(configuration.directory).volumesPath)
    report.reservableBytes = VolumeSpaceCheck(space, freeing: deleted.reservedBytes).bytesMax
    switch prerequisiteExecutor.nodePlugins() {
    case .success(let plugins):
      plugins.addDriversAndDevices(in: &report)
      volumeLimits.setEnabled(report.csiDrivers?.isEmpty == false)
    case .failure(let failure):
      logger.warn("CSI drivers and device plugins cannot register", ["error": failure.message])
    }
  }

  private func readIsolationSupport() throws(Errno) -> NodeReport.IsolationSupport {
    let hierarchy = try CgroupHierarchy.discover()
    let cgroups = HostProcessCgroups(hierarchy: hierarchy)
    let limits = [("cpu", cgroups.limitsCPU), ("memory", cgroups.limitsMemory)]
    let mode =
      switch hierarchy.mode {
      case .none: "none"
      case .v1: "v1"
      case .hybrid: "hybrid"
      case .v2: "v2"
      }
    var isolation = NodeReport.IsolationSupport(
      runtime: configuration.runtime.rawValue, cgroupMode: mode,
      enforcedLimits: limits.filter { $0.1 }.map(\.0))
    isolation.enforcementError = cgroups.enforcementError
    isolation.isRoot = Machine.userID == 0
    return isolation
  }
}
