import Base
import JSON
import Objects

/// The user-facing explanation of why a pod is unschedulable, with each node's reason. Built once
/// for all equivalent pods.
struct UnschedulableDiagnosis: Equatable {
  /// The number of nodes for each reason, in Kubernetes' format (scheduler framework FitError).
  private(set) var message: String
  /// Each node's reason as JSON, such as `{"nodes":{"n1":"NodeResourcesFit: Insufficient
  /// cpu"},"more":7}`.
  let json: String
  private(set) var preemption: Preemption.Failure?

  private struct NodeRejection {
    let node: String
    /// The failures of the first filter that rejected the node.
    let failures: [FilterFailure]
  }

  /// The maximum number of nodes listed, to keep the annotation small.
  static let listedMax = 50

  init(_ filters: NodeFilters, _ snapshot: SchedulerSnapshot, preemption: Preemption.Failure? = nil)
  {
    let pinned = filters.requirements.pinnedNode.flatMap { snapshot.nodeIndexes[$0] }
    let results = snapshot.nodes.indices.map { index in
      let isEvaluated = pinned == nil || pinned == index
      return NodeRejection(
        node: snapshot.nodes[index].name,
        failures: isEvaluated
          ? filters.firstFilterFailures(by: snapshot.nodes[index]) : [.pinnedElsewhere])
    }
    self.preemption = preemption
    message =
      Self.summaryMessage(results) + (preemption.map { " preemption: \($0.rawValue)." } ?? "")
    json = JSONValue.object(Self.reasonsByNodeJSON(results.sorted { $0.node < $1.node })).text()
  }

  /// Creates the result for a reason that applies to all nodes.
  init(_ reason: String, by plugin: String, nodes: Int) {
    message = "0/\(nodes) nodes are available: \(reason)."
    json = (["all": .string("\(plugin): \(reason)")] as JSONValue).text()
  }

  func withMessagePrefixed(by text: String) -> UnschedulableDiagnosis {
    var verdict = self
    verdict.message = "\(text): \(message)"
    return verdict
  }

  func hasSameReasons(of other: String) -> Bool {
    func reasonWords(_ text: String) -> [Substring] {
      text.split { " ,.".contains($0) }.filter { !$0.allSatisfy { $0.isNumber || $0 == "/" } }
        .sorted()
    }
    return reasonWords(message) == reasonWords(other)
  }

  private static func summaryMessage(_ results: [NodeRejection]) -> String {
    guard !results.isEmpty else { return "no nodes available to schedule pods" }
    var counts: [FilterFailure: Int] = [:]
    for failure in results.lazy.flatMap(\.failures) { counts[failure, default: 0] += 1 }
    let reasons = counts.map { "\($0.value) \($0.key.reason)" }.sorted()
    return "0/\(results.count) nodes are available: \(reasons.joined(separator: ", "))."
  }

  private static func reasonsByNodeJSON(_ results: [NodeRejection]) -> JSONObject {
    var nodes = JSONObject()
    for result in results.prefix(listedMax) {
      let reasons = result.failures.map(\.reason).joined(separator: ", ")
      nodes[result.node] = .string("\(result.failures.first?.filter ?? ""): \(reasons)")
    }
    var json = JSONObject()
    json["nodes"] = .object(nodes)
    if results.count > listedMax { json["more"] = .number(Int64(results.count - listedMax)) }
    return json
  }
}
