import Base
import CLICore
import ClusterCore
import CommandKit
import KubeClient

extension Command {
  static let top = Command(
    CommandTable(
      program: "keelson top",
      summary: "Show requested, used and free resources of nodes and pods.",
      rows: [topPool, topNodes, topPods]),
    name: "top")

  private static let topPool = Command(
    "pool", summary: "Show resource capacity, requests and usage for the whole cluster."
  ) {
    .reportFlags("top pool", operands: "", isNamespaced: false)
  } run: { flags, arguments in
    runTop(flags, arguments) { values, collector in
      try values.printReport(
        .totalsReport(of: try await collector.fetchNodeSummaries()), ifEmpty: "No nodes found.")
    }
  }

  private static let topNodes = Command(
    "nodes", aliases: ["node", "no"],
    summary: "Show the resource capacity, requests and usage of each node."
  ) {
    var flags = FlagSet.reportFlags("top nodes", operands: "[NAME]", isNamespaced: false)
    flags.declare(
      "sort-by", .text,
      help: "column to sort by: \(nodeOrders), such as memory.free; a resource name alone "
        + "sorts by usage")
    return flags
  } run: { flags, arguments in
    runTop(flags, arguments) { values, collector in
      let order = try topSortOrder(values, ofPods: false)
      let nodes = try await collector.fetchNodeSummaries()
      try values.printReport(
        .nodesReport(order?.sorted(nodes) ?? nodes), ifEmpty: "No nodes found.")
    }
  }

  private static let topPods = Command(
    "pods", aliases: ["pod", "po"],
    summary: "Show the resource usage, requests and limits of each pod."
  ) {
    var flags = FlagSet.reportFlags("top pods", operands: "[NAME]", isNamespaced: true)
    flags.declare(
      "sort-by", .text,
      help: "column to sort by: \(podOrders), such as cpu.limit; a resource name alone "
        + "sorts by usage")
    return flags
  } run: { flags, arguments in
    runTop(flags, arguments) { values, collector in
      let order = try topSortOrder(values, ofPods: true)
      let namespace = values.selectedNamespace(of: collector.client)
      let pods = try await collector.fetchPodSummaries(in: namespace)
      try values.printReport(
        .podsReport(order?.sorted(pods) ?? pods, showsNamespaces: namespace.isEmpty),
        ifEmpty: namespace.isEmpty ? "No pods found." : "No pods found in \(namespace).")
    }
  }

  private static let nodeOrders =
    "cpu, memory, pods or storage, optionally followed by .total, .requested or .free"
  private static let podOrders =
    "cpu, memory or storage, optionally followed by .requested or .limit"

  private static func topSortOrder(_ values: FlagValues, ofPods: Bool) throws(InvalidFlagError)
    -> TopSortOrder?
  {
    guard values.isGiven("sort-by") else { return nil }
    guard let order = TopSortOrder(values.text("sort-by"), ofPods: ofPods) else {
      throw InvalidFlagError("--sort-by: expected \(ofPods ? podOrders : nodeOrders)")
    }
    return order
  }

  private static func runTop(
    _ flags: FlagSet, _ arguments: [String],
    _ body: @escaping @Sendable (FlagValues, TopMetricsCollector) async throws -> Void
  ) -> Int32 {
    runAsyncCommand(flags, arguments) { values, loop in
      let collector = TopMetricsCollector(
        client: try values.apiClient(loop: loop), name: try values.optionalOperand(),
        selector: values.text("selector"))
      try await body(values, collector)
      return 0
    }
  }
}
