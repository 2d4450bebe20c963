import Base
import Benchmark
import Linux

/// Compares the CPU that the proxy and `ipvsadm -R` need to load the same table into IPVS.
struct IPVSCosts {
  let node: BenchNode

  func measure() throws {
    let services = try node.createServices(node.plan.services)
    let proxy = try node.startProxy(mode: "ipvs")
    let proxyCPU = try ProcessUsage.exactCPU(of: proxy.pid)
    try proxy.signal(.terminate)
    try node.check(paths(in: node.run(.ipvsadm, "-S -n")), readBy: .ipvsadm, against: services)
    // All namespaces share one hash table of services, which must be empty for ipvsadm too.
    try node.run(.ipvsadm, "--clear")
    let reference = try restore(services)

    printLine("IPVS: \(services.count) services, \(services.flatMap(\.pods).count) endpoints")
    var table = Table(["loaded by", "s CPU", "ratio"])
    for (name, cpu) in [("keelson proxy, including startup", proxyCPU), ("ipvsadm -R", reference)] {
      table.add([name, decimal(seconds(cpu)), decimal(cpu / reference, 3)])
    }
    table.show()
  }

  /// Returns ipvsadm's CPU time. It gets a new namespace, as a load after a flush is far slower.
  private func restore(_ services: [BenchService]) throws -> Duration {
    let lines = services.flatMap { service in
      ["-A -t \(service.frontend) -s rr\n"]
        + service.backends.map { "-a -t \(service.frontend) -r \($0) -m -w 1\n" }
    }
    let path = "\(node.directory)/table"
    try Files.replace(path, with: Bytes(lines.joined()))
    try node.run(.ip, "netns add reference")
    try node.run(.ip, "-n reference link set lo up")

    let ipvsadm = try Tool.ipvsadm.path()
    let input = try Files.open(path, [.read])
    var specification = ProcessSpecification(
      try Tool.ip.path(), ["netns", "exec", "reference", ipvsadm, "-R"])
    specification.descriptors = [input.rawValue, 1, 2]
    let process = try Process.spawn(specification)
    try input.close()
    // A process's CPU time can be read until it is reaped.
    try node.wait(for: "ipvsadm") { try ProcessStatus.read(pid: process.pid)?.isZombie == true }
    let cpu = try ProcessUsage.exactCPU(of: process.pid)
    let saved = try node.run(.ip, "netns exec reference", ipvsadm, "-S", "-n")
    try node.check(paths(in: saved), readBy: .ipvsadm, against: services)
    return cpu
  }

  /// Reads the lines `-a -t FRONTEND -r BACKEND ...`.
  private func paths(in saved: Bytes) -> [String] {
    saved.text.split(separator: "\n").compactMap { line in
      let fields = line.split(separator: " ")
      guard fields.count > 4, fields[0] == "-a" else { return nil }
      return "\(fields[2]) \(fields[4])"
    }
  }
}
