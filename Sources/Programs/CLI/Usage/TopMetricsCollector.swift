import Base
import CLICore
import ClusterCore
import CommandKit
import HTTP
import JSON
import KubeClient
import KubeClientCore
import Objects
import Transport

/// Fetches the objects and the metrics that `keelson top` shows.
struct TopMetricsCollector: Sendable {
  let client: APIClient
  /// An empty name or selector matches all objects.
  let name: String
  let selector: String

  private static let requestsMax = 32

  func fetchNodeSummaries() async throws -> [NodeResourceSummary] {
    let nodes = try await listSelectedObjects("nodes")
    let pods = try await client.list("/api/v1/pods")
    let ready = nodes.compactMap(\.object).filter { NodeSummary($0).isReady }
    let measured = await fetchUsage("nodes", on: Set(ready.map { ObjectMeta(of: $0).name }))
    return NodeResourceSummary.summaries(of: nodes, pods: pods, measured: measured)
  }

  /// An empty namespace means all namespaces.
  func fetchPodSummaries(in namespace: String) async throws -> [PodResourceSummary] {
    let path = namespace.isEmpty ? "pods" : "namespaces/\(PercentEncoding.encoded(namespace))/pods"
    let pods = try await listSelectedObjects(path)
    let measured = await fetchUsage(
      path, on: Set(pods.compactMap { $0["spec"]?["nodeName"]?.string }))
    return pods.compactMap { PodResourceSummary($0, measured: measured) }
  }

  private var query: String {
    var query = URLQuery()
    if !selector.isEmpty { query.append("labelSelector", selector) }
    if !name.isEmpty { query.append("fieldSelector", "metadata.name=\(name)") }
    return query.encoded
  }

  private func listSelectedObjects(_ collection: String) async throws -> [JSONValue] {
    do {
      _ = try LabelSelector(parsing: selector)
    } catch {
      throw InvalidFlagError("--selector: \(error)")
    }
    let objects = try await client.list("/api/v1/\(collection)\(query)")
    if objects.isEmpty, !name.isEmpty { throw CommandError("\(collection)/\(name) not found") }
    return objects
  }

  /// Fetches the measured usage. Errors are not fatal, because resource requests are useful alone.
  private func fetchUsage(_ collection: String, on nodes: Set<String>) async -> UsageMeasurements {
    var measured = UsageMeasurements()
    do {
      let all = try await client.list("/apis/metrics.k8s.io/v1beta1/\(collection)\(query)")
      for metrics in all { measured.add(metrics: metrics) }
    } catch {
      printError("Cannot fetch CPU and memory usage: \(error)")
    }
    await withTaskGroup(of: (String, JSONValue).self) { group in
      for (index, node) in nodes.enumerated() {
        if index >= Self.requestsMax, let (node, summary) = await group.next() {
          measured.add(summary: summary, of: node)
        }
        group.addTask { (node, await fetchStatsSummary(of: node)) }
      }
      for await (node, summary) in group { measured.add(summary: summary, of: node) }
    }
    return measured
  }

  /// Returns null if the node does not respond, or the user is not authorized to query it.
  private func fetchStatsSummary(of node: String) async -> JSONValue {
    do {
      let path = "/api/v1/nodes/\(node)/proxy/stats/summary"
      let response = try await client.send("GET", path, timeout: .seconds(5))
      return try JSONValue(response: response.body, status: Int(response.status.rawValue))
    } catch {
      return .null
    }
  }
}
