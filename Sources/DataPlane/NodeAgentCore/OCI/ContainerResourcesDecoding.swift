import JSON
import Objects

extension ContainerResources {
  /// Reads the `resources` of a container, or of a pod's spec. Only CPU and
  /// memory are read here, because only they can be resized.
  init(_ container: PodReader) throws(PodError) {
    let resources = container["resources"]
    let (asked, most) = (resources["requests"], resources["limits"])
    let refused = resources.fields(besides: ["requests", "limits", "claims"])
    guard refused.isEmpty else { throw .notHonoured(fields: refused) }
    limits = try most.amounts()
    requests = try asked.amounts()
    if !asked["cpu"].isPresent { requests.cpuMillicores = limits.cpuMillicores }
    if !asked["memory"].isPresent { requests.memoryBytes = limits.memoryBytes }
  }

  fileprivate var isEmpty: Bool { self == ContainerResources() }

  fileprivate var isGuaranteed: Bool {
    requests == limits && limits.cpuMillicores != nil && limits.memoryBytes != nil
  }
}

extension PodResources {
  /// Sums a pod's containers up as the kubelet does. `spec.resources` takes the place of the sum,
  /// and `spec.overhead` is added to either.
  init(_ spec: PodReader) throws(PodError) {
    let containers = try StartingOrder(spec)
    let own = try ContainerResources(spec)
    if !HugePages.limits(of: spec).isEmpty {
      throw .notHonoured(fields: ["huge pages in spec.resources; set them in the containers"])
    }
    let overhead = try spec["overhead"].amounts()
    let deciding = own.isEmpty ? containers.all.map(\.resources) : [own]
    if !deciding.allSatisfy(\.isEmpty) {
      quality = deciding.allSatisfy(\.isGuaranteed) ? .guaranteed : .burstable
    }
    for kind in [\ResourceLimits.cpuMillicores, \.memoryBytes] {
      let extra = overhead[keyPath: kind] ?? 0
      let request =
        own.requests[keyPath: kind] ?? containers.peak { $0.requests[keyPath: kind] ?? 0 }
      let limit = own.limits[keyPath: kind] ?? containers.peak { $0.limits[keyPath: kind] }
      let asked = sum(request ?? 0, extra)
      total.requests[keyPath: kind] = quality == .bestEffort || asked == 0 ? nil : asked
      total.limits[keyPath: kind] = limit.map { sum($0, extra) }
    }
  }
}

/// The limits and the memory request that each container inherits from `spec.resources`.
struct PodResourceShare {
  let limits: ResourceLimits
  /// An equal part of the memory that the pod requests and its containers do not.
  let memoryBytes: Int64

  init(_ spec: PodReader) throws(PodError) {
    let (own, containers) = (try ContainerResources(spec), try StartingOrder(spec))
    let taken = containers.peak { $0.requests.memoryBytes ?? 0 } ?? 0
    let requested = own.requests.memoryBytes ?? 0
    limits = own.limits
    memoryBytes =
      requested > taken && taken >= 0
      ? (requested - taken) / Int64(max(1, containers.all.count)) : 0
  }
}

/// A pod's containers in the order of their starts.
private struct StartingOrder {
  /// `stays`: it goes on while later ones start.
  private(set) var all: [(resources: ContainerResources, stays: Bool)] = []

  init(_ spec: PodReader) throws(PodError) {
    for reader in try spec["initContainers"].list() {
      all.append((try ContainerResources(reader), try reader["restartPolicy"].text() == "Always"))
    }
    for reader in try spec["containers"].list() {
      all.append((try ContainerResources(reader), true))
    }
  }

  /// The most that they take at one time; nil where one of them has no such amount.
  func peak(of amount: (ContainerResources) -> Int64?) -> Int64? {
    var staying: Int64 = 0
    var peak: Int64?
    for (resources, stays) in all {
      guard let own = amount(resources) else { return nil }
      peak = max(peak ?? 0, sum(staying, own))
      if stays { staying = sum(staying, own) }
    }
    return peak
  }
}

/// Stops at the largest number.
private func sum(_ left: Int64, _ right: Int64) -> Int64 {
  let (sum, overflow) = left.addingReportingOverflow(right)
  return overflow ? .max : sum
}

extension PodReader {
  /// Reads a core/v1 ResourceList, in which zero counts as absent.
  fileprivate func amounts() throws(PodError) -> ResourceLimits {
    ResourceLimits(
      cpuMillicores: isZero("cpu") ? nil : try self["cpu"].quantity()?.milliValue,
      memoryBytes: isZero("memory") ? nil : try self["memory"].quantity()?.value)
  }

  private func isZero(_ name: String) -> Bool { Quantity(json: self[name].value)?.isZero == true }
}
