import Base
import EventLoop
import ImageStore
import Linux
import NodeAgentCore

/// What the node reports of itself.
extension NodeAgent {
  static let nodeReportInterval = Duration.seconds(60)

  /// Reads /proc; the store is updated only when something has changed.
  func reportNode() {
    do throws(Errno) {
      var isolation = try isolation()
      var facts = try HostFacts.read(folder: configuration.folder)
      do throws(HostFailure) {
        let runtime = try supplier.runtime().get()
        if cni == nil { try PodNetworkRequirements.check() }
        if configuration.runtime == .containers { facts.runtimeVersion = runtime.version }
      } catch {
        isolation.containersLack = error.message
      }
      if configuration.runtime == .containers {
        facts.hugePages = HugePagePools.counts(try CgroupHome.discover().hierarchy)
      }
      var report = NodeReport(
        node: configuration.node, address: configuration.address, facts: facts, isolation: isolation
      )
      let resources = configuration.resources
      report.allocatable = resources.allocatable(on: facts, eviction: configuration.eviction)
      report.podsMax = resources.podsMax
      report.registration = configuration.registration
      report.isRegistered = registration.isRegistered
      report.runtimeHandlers = configuration.runtimeHandlers.resolved(
        isInstalled: OCIRuntime.isInstalled)
      parentCgroupSettings = resources.parentCgroupSettings(
        try CgroupHome.discover().version, on: facts,
        pidCapacity: resources.reserves(.pid) ? try HostResources.pidCapacity() : nil)
      limitParentCgroup()
      report.port = agentPort.map { Int($0.address.port) }
      report.enforcesPolicies =
        policies != nil && configuration.runtime == .containers
        && !supplier.work.network.bridgeFilter.isLacking
      report.networkProblem = cni?.problem
      report.diskProblem = storage?.diskProblem
      report.ipv6Address = configuration.network.ipv6?.nodeAddress
      report.podRanges = configuration.network.families.map(\.podRange)
      report.images = supplier.images.list().map(NodeReport.Image.init)
      if configuration.runtime == .containers { try describeStorageAndPlugins(in: &report) }
      host.take(.nodeReport(report))
    } catch {
      logger.error("failed to read the host information for the node status", ["error": error])
    }
  }

  private func describeStorageAndPlugins(in report: inout NodeReport) throws(Errno) {
    let space = try Files.space(configuration.folder)
    let deleted = DeletedVolumes(in: NodeDirectory(configuration.folder).volumesPath)
    report.reservableBytes = SpaceReservation(space, freeing: deleted.reservedBytes).bytesMax
    switch supplier.plugins() {
    case .success(let plugins): plugins.describe(in: &report)
    case .failure(let failure):
      logger.warn("CSI drivers and device plugins cannot register", ["error": failure.message])
    }
  }

  private func isolation() throws(Errno) -> NodeReport.Isolation {
    let hierarchy = try CgroupHierarchy.discover()
    let cgroups = PodCgroups(hierarchy: hierarchy)
    let kept = [("cpu", cgroups.keepsProcessor), ("memory", cgroups.keepsMemory)]
    let mode =
      switch hierarchy.mode {
      case .none: "none"
      case .v1: "v1"
      case .hybrid: "hybrid"
      case .v2: "v2"
      }
    var isolation = NodeReport.Isolation(
      runtime: configuration.runtime.rawValue, cgroupMode: mode,
      keptLimits: kept.filter { $0.1 }.map(\.0))
    isolation.shortcoming = cgroups.shortcoming
    return isolation
  }
}
