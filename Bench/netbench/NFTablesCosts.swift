import Base
import Benchmark
import EventLoop
import JSON
import Linux

/// Measures a full load and single changes with nftables, for a tenth of the Services and for all.
struct NFTablesCosts {
  let node: BenchNode

  func measure() throws {
    printLine(
      "nftables: the proxy starts and loads all Services; then each change replaces one endpoint")
    var table = Table([
      "services", "endpoints", "initial load, s CPU", "store write to kernel, ms p50", "p99",
      "store write only, ms p50",
      "per change, ms CPU",
    ])
    for count in [node.plan.services / 10, node.plan.services] {
      var services = try node.createServices(count)
      let proxy = try node.startProxy(mode: "nftables")
      let load = try ProcessUsage.exactCPU(of: proxy.pid)
      let (toKernel, toResponse) = try change(&services)
      let perChange = (try ProcessUsage.exactCPU(of: proxy.pid) - load) / toKernel.count
      // Stop the proxy first, so that it cannot repair anything while nft reads.
      try proxy.signal(.terminate)
      _ = try proxy.wait()
      let paths = try pathsInKernel()
      try node.check(paths, readBy: .nft, against: services)
      try node.run(.nft, "flush ruleset")
      let times = [
        toKernel[toKernel.count / 2], toKernel[toKernel.count * 99 / 100],
        toResponse[toResponse.count / 2], perChange,
      ]
      table.add(
        ["\(count)", "\(paths.count)", decimal(seconds(load), 3)]
          + times.map { decimal(seconds($0) * 1e3, 3) })
    }
    table.show()
  }

  /// Returns the sorted times from sending a transaction to the kernel's commit, and to the store's
  /// response.
  private func change(
    _ services: inout [BenchService]
  ) throws -> (toKernel: [Duration], toAnswer: [Duration]) {
    let commits = try CommitWatch(loop: node.loop)
    defer { commits.close() }
    var random = PRNG(seed: 1)
    var toKernel: [Duration] = []
    var toResponse: [Duration] = []
    for _ in 0..<node.plan.changes {
      let index = random.randomBelow(services.count)
      services[index].replaceOnePod()
      let (sent, responded) = try node.write([services[index].slice])
      guard let committed = try commits.next() else {
        throw BenchError.timedOut("the nftables rules were not updated", log: node.directory)
      }
      toKernel.append(committed - sent)
      toResponse.append(responded - sent)
    }
    return (toKernel.sorted(), toResponse.sorted())
  }

  /// Reads the map from address, protocol, port and slot to an endpoint's address and port.
  private func pathsInKernel() throws -> [String] {
    let listing = try node.run(.nft, "--json list map ip keelson-services endpoints")
    let json = try JSONValue(parsing: listing, options: JSONOptions(bytesMax: listing.count))
    func text(_ side: JSONValue?, portAt index: Int) -> String {
      "\(side?["concat"]?[0]?.string ?? ""):\(side?["concat"]?[index]?.int64 ?? 0)"
    }
    return (json["nftables"]?[1]?["map"]?["elem"]?.array ?? []).map {
      text($0[0], portAt: 2) + " " + text($0[1], portAt: 1)
    }
  }
}
