import JSON
import Objects

extension ContainerResources {
  /// Reads CPU and memory, which can be resized, from the `resources` of a container or pod spec.
  init(_ container: PodReader) throws(PodError) {
    let resources = container["resources"]
    let (requested, limitFields) = (resources["requests"], resources["limits"])
    let unsupported = resources.unknownFieldPaths(excluding: ["requests", "limits", "claims"])
    guard unsupported.isEmpty else { throw .unsupported(fields: unsupported) }
    limits = try limitFields.readResourceList()
    requests = try requested.readResourceList()
    if !requested["cpu"].isPresent { requests.cpuMillicores = limits.cpuMillicores }
    if !requested["memory"].isPresent { requests.memoryBytes = limits.memoryBytes }
  }

  fileprivate var isEmpty: Bool { self == ContainerResources() }

  fileprivate var isGuaranteed: Bool {
    requests == limits && limits.cpuMillicores != nil && limits.memoryBytes != nil
  }
}

extension PodResources {
  /// Sums the resources of a pod's containers, as in the kubelet. `spec.resources` replaces the
  /// sum, and `spec.overhead` is added to either.
  init(_ spec: PodReader) throws(PodError) {
    let containers = try ContainersInStartOrder(spec)
    let podLevel = try ContainerResources(spec)
    if !HugePages.limitsByPageSize(in: CoreV1.PodSpec(spec).resources ?? .empty).isEmpty {
      throw .unsupported(fields: ["huge pages in spec.resources; set them in the containers"])
    }
    let overhead = try spec["overhead"].readResourceList()
    let effective = podLevel.isEmpty ? containers.all.map(\.resources) : [podLevel]
    if !effective.allSatisfy(\.isEmpty) {
      qosClass = effective.allSatisfy(\.isGuaranteed) ? .guaranteed : .burstable
    }
    for kind in [\ResourceLimits.cpuMillicores, \.memoryBytes] {
      let extra = overhead[keyPath: kind] ?? 0
      let request =
        podLevel.requests[keyPath: kind] ?? containers.peakTotal { $0.requests[keyPath: kind] ?? 0 }
      let limit =
        podLevel.limits[keyPath: kind] ?? containers.peakTotal { $0.limits[keyPath: kind] }
      let requested = saturatingSum(request ?? 0, extra)
      total.requests[keyPath: kind] = qosClass == .bestEffort || requested == 0 ? nil : requested
      total.limits[keyPath: kind] = limit.map { saturatingSum($0, extra) }
    }
  }
}

/// The limits and the memory request that each container inherits from `spec.resources`.
struct InheritedPodResources {
  let limits: ResourceLimits
  /// An equal share of the memory that the pod requests beyond its containers' requests.
  let memoryBytes: Int64

  init(_ spec: PodReader) throws(PodError) {
    let (podLevel, containers) = (try ContainerResources(spec), try ContainersInStartOrder(spec))
    let containerRequests = containers.peakTotal { $0.requests.memoryBytes ?? 0 } ?? 0
    let requested = podLevel.requests.memoryBytes ?? 0
    limits = podLevel.limits
    memoryBytes =
      requested > containerRequests && containerRequests >= 0
      ? (requested - containerRequests) / Int64(max(1, containers.all.count)) : 0
  }
}

/// A pod's containers in the order in which they start.
private struct ContainersInStartOrder {
  /// `stays` is true if the container keeps running while later ones start.
  private(set) var all: [(resources: ContainerResources, stays: Bool)] = []

  init(_ spec: PodReader) throws(PodError) {
    for reader in try spec["initContainers"].list() {
      all.append(
        (try ContainerResources(reader), try reader["restartPolicy"].optionalText() == "Always"))
    }
    for reader in try spec["containers"].list() {
      all.append((try ContainerResources(reader), true))
    }
  }

  /// Returns the highest total over containers that run together; nil if one has no such amount.
  func peakTotal(of amount: (ContainerResources) -> Int64?) -> Int64? {
    var runningTotal: Int64 = 0
    var peak: Int64?
    for (resources, stays) in all {
      guard let value = amount(resources) else { return nil }
      peak = max(peak ?? 0, saturatingSum(runningTotal, value))
      if stays { runningTotal = saturatingSum(runningTotal, value) }
    }
    return peak
  }
}

private func saturatingSum(_ left: Int64, _ right: Int64) -> Int64 {
  let (sum, overflow) = left.addingReportingOverflow(right)
  return overflow ? .max : sum
}

extension PodReader {
  /// Reads a core/v1 ResourceList, in which zero counts as absent.
  fileprivate func readResourceList() throws(PodError) -> ResourceLimits {
    ResourceLimits(
      cpuMillicores: isZeroQuantity("cpu") ? nil : try self["cpu"].readQuantity()?.milliValue,
      memoryBytes: isZeroQuantity("memory") ? nil : try self["memory"].readQuantity()?.value)
  }

  private func isZeroQuantity(_ name: String) -> Bool {
    Quantity(json: self[name].value)?.isZero == true
  }
}
