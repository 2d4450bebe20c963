import Base
import Benchmark
import JSON
import Linux

/// Compares a direct TCP stream between pods with the same stream through a Service in a full
/// table.
struct Throughput {
  let node: BenchNode
  /// Whether both ends run on one core, so that the rate reflects CPU time and not CPU placement.
  var sharesCore = false

  private static let rounds = 3

  func measure() throws {
    var service = try node.createServices(node.plan.services)[0]
    try addPod("server", at: service.pods[0])
    try addPod("client", at: service.pods[1])
    service.pods = [service.pods[0]]
    try node.write([service.slice])
    _ = try node.startProxy(mode: "auto")

    // Alternate between both cases, so that a load spike on the machine affects both.
    let rates = try (0..<Self.rounds).map { _ in
      try (direct: rate(to: service.backends[0]), served: rate(to: service.frontend))
    }
    let direct = rates.map(\.direct).sorted()[Self.rounds / 2]
    let served = rates.map(\.served).sorted()[Self.rounds / 2]
    printLine("throughput: iperf3 from pod to pod, the median of \(Self.rounds) runs")
    var table = Table(["destination", "Gbit/s", "ratio"])
    for (name, rate) in [("pod IP", direct), ("one of \(node.plan.services) Services", served)] {
      table.add([name, decimal(rate / 1e9), decimal(rate / direct)])
    }
    table.show()
  }

  /// Creates a network namespace with a routed veth pair, as the agent does for a pod.
  private func addPod(_ name: String, at address: IPv4Address) throws {
    let commands = [
      "netns add \(name)", "link add \(name) up type veth peer name eth0 netns \(name)",
      "address add 169.254.1.1 dev \(name)", "route add \(address) dev \(name)",
      "-n \(name) link set eth0 up", "-n \(name) address add \(address) dev eth0",
      "-n \(name) route add default via 169.254.1.1 dev eth0 onlink",
    ]
    for command in commands { try node.run(.ip, command) }
  }

  /// Returns the bits per second that the server received.
  func rate(to target: IPEndpoint) throws -> Double {
    let iperf = try Tool.iperf3.path()
    let pinning = sharesCore ? ["taskset", "--cpu-list", "0"] : []
    let serve = [
      iperf, "--server", "--one-off", "--forceflush", "--port=\(BenchService.targetPort)",
    ]
    let server = try node.start(
      .init("iperf3", Tool.ip.path(), ["netns", "exec", "server"] + pinning + serve),
      until: "listening")
    let report = try node.run(
      .ip, (["netns", "exec", "client"] + pinning).joined(separator: " "), iperf,
      "--client=\(target.address)", "--port=\(target.port)",
      "--time=\(node.plan.seconds)", "--json")
    let received = try JSONValue(parsing: report)["end"]?["sum_received"]
    guard case .number(let number) = received?["bits_per_second"], let rate = number.double else {
      throw BenchError.checkFailed("the iperf3 report contains no throughput: \(report)")
    }
    _ = try server.wait()
    return rate
  }
}
