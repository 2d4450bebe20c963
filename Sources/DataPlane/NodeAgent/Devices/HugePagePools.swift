import Base
import Linux
import NodeAgentCore

/// The host's pools of huge pages, and the cgroup limits that divide them among containers.
enum HugePagePools {
  private static let directory = "/sys/kernel/mm/hugepages"

  /// Returns the number of pages by page size in bytes. Without the hugetlb cgroup controller there
  /// are none, because no limit could be enforced.
  static func pageCountsBySize(_ hierarchy: CgroupHierarchy) -> [Int64: Int64] {
    // A kernel without huge pages does not have the directory.
    guard hugetlbMountPoint(in: hierarchy) != nil, let names = try? Files.list(directory) else {
      return [:]
    }
    return names.reduce(into: [:]) { counts, name in
      guard let kibibytes = name.removingPrefix("hugepages-").flatMap({ Int64($0.dropLast(2)) })
      else { return }
      let text = Files.readKernelFile("\(directory)/\(name)/nr_hugepages")
      counts[kibibytes << 10] = Int64(text.prefix { $0.isNumber }) ?? 0
    }
  }

  /// Creates a container's cgroup with its limits. Sizes that it did not request get 0.
  static func createLimitedCgroup(
    group path: String, to limits: [Int64: Int64], in hierarchy: CgroupHierarchy
  ) throws(HostOperationError) {
    let sizes = pageCountsBySize(hierarchy).filter { $0.value > 0 }.keys
    if let missing = limits.keys.sorted().first(where: { !sizes.contains($0) }) {
      throw HostOperationError("the node has no \(HugePages.resourceName(pageBytes: missing))")
    }
    guard !sizes.isEmpty, let mount = hugetlbMountPoint(in: hierarchy) else { return }
    let (group, isV2) = (mount + path, mount == hierarchy.unifiedMount)
    try mapErrnoToHostFailure(to: "set the huge page limits in \(group)") { () throws(Errno) in
      try Files.makeDirectories(group, mode: 0o755)
      let failures = hierarchy.delegateControllers(["hugetlb"], below: Files.directory(of: group))
      if let failure = failures.first { throw failure.cause }
      // Also limit reservations (`rsvd`), so that mmap(2) fails instead of a later access (SIGBUS).
      for size in sizes {
        for kind in ["", "rsvd."] {
          let name = "hugetlb.\(HugePages.cgroupPageSizeName(pageBytes: size)).\(kind)"
          let file = try Files.open("\(group)/\(name)\(isV2 ? "max" : "limit_in_bytes")", .write)
          try file.write(Bytes("\(limits[size] ?? 0)"))
        }
      }
    }
  }

  private static func hugetlbMountPoint(in hierarchy: CgroupHierarchy) -> String? {
    hierarchy.controllerMounts["hugetlb"]
      ?? (hierarchy.unifiedControllers.contains("hugetlb") ? hierarchy.unifiedMount : nil)
  }
}
