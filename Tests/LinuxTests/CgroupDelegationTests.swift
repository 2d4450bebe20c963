import Base
import Linux
import Testing

/// Uses a tree of regular files instead of cgroup v2, so written content can be read back
/// unchanged.
@Suite struct `cgroup v2 controller delegation` {
  private struct Tree {
    let root: String
    let hierarchy: CgroupHierarchy

    init(top: String, below: String) throws {
      root = "/tmp/keelson-cgroups-\(Hex.zeroPadded(Machine.randomUInt64()))"
      hierarchy = CgroupHierarchy(
        mountInfo: "30 23 0:26 / \(root) rw,nosuid shared:9 - cgroup2 cgroup2 rw\n",
        groups: "0::/\n", unifiedControllers: "cpu memory pids")
      try Files.makeDirectories(root + "/keelson")
      try Files.replace(root + "/cgroup.subtree_control", with: Bytes(top))
      try Files.replace(root + "/keelson/cgroup.subtree_control", with: Bytes(below))
    }

    func text(_ path: String) throws -> String {
      try Files.read("\(root)/\(path)cgroup.subtree_control").text
    }
  }

  /// cgroups(7): child cgroups have only the controllers listed in the parent's
  /// cgroup.subtree_control.
  @Test func `controllers that the root lacks are enabled from the top down`() throws {
    let tree = try Tree(top: "memory pids\n", below: "")
    #expect(tree.hierarchy.delegateControllers(["cpu"], below: tree.root + "/keelson").isEmpty)
    #expect(try tree.text("").hasPrefix("+cpu"))
    #expect(try tree.text("keelson/") == "+cpu")
    try Files.removeTree(tree.root)
  }

  @Test func `controllers that are already enabled are not written again`() throws {
    let tree = try Tree(top: "cpu memory\n", below: "cpu memory\n")
    #expect(
      tree.hierarchy.delegateControllers(["cpu", "memory"], below: tree.root + "/keelson").isEmpty)
    #expect(try tree.text("") == "cpu memory\n" && tree.text("keelson/") == "cpu memory\n")
    try Files.removeTree(tree.root)
  }

  @Test func `controllers that cannot be enabled are reported with the failing file`() throws {
    let tree = try Tree(top: "memory\n", below: "memory\n")
    try Files.remove(tree.root + "/cgroup.subtree_control")
    let missing = tree.hierarchy.delegateControllers(["memory"], below: tree.root + "/keelson")
    #expect(missing.map(\.controller) == ["memory"])
    #expect(missing.first?.path == tree.root + "/cgroup.subtree_control")
    #expect(missing.first?.cause == .notFound)
    try Files.removeTree(tree.root)
  }
}
