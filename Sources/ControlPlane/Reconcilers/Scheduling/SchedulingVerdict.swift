import Base
import JSON
import Objects

/// Why a pod fits nowhere: what each node said, as people read it. Made once for all pods alike.
struct SchedulingVerdict: Equatable {
  /// How many nodes gave each reason, as Kubernetes words it (scheduler framework FitError).
  private(set) var message: String
  /// `{"nodes":{"n1":"NodeResourcesFit: Insufficient cpu"},"more":7}`
  let json: String
  private(set) var preemption: PreemptionNote?

  private struct Answer {
    let node: String
    /// Those of the first filter that refused.
    let refusals: [Refusal]
  }

  /// So many nodes are listed one by one; the annotation must stay small.
  static let listedMax = 50

  /// The reason why no lower-priority pod is preempted.
  enum PreemptionNote: String {
    case declined = "not eligible due to preemptionPolicy=Never"
    case useless = "evicting lower-priority pods would not help on any node"
    case budget = "a PodDisruptionBudget protects the lower-priority pods"
  }

  /// Asks every node.
  init(_ filters: NodeFilters, _ snapshot: ClusterSnapshot, preemption: PreemptionNote? = nil) {
    let pinned = filters.demands.pinnedNode.flatMap { snapshot.places[$0] }
    let answers = snapshot.nodes.indices.map { place in
      let isAsked = pinned == nil || pinned == place
      return Answer(
        node: snapshot.nodes[place].name,
        refusals: isAsked ? filters.refusals(by: snapshot.nodes[place]) : [.pinnedElsewhere])
    }
    self.preemption = preemption
    message = Self.message(answers) + (preemption.map { " preemption: \($0.rawValue)." } ?? "")
    json = JSONValue.object(Self.listing(answers.sorted { $0.node < $1.node })).text()
  }

  /// For a pod that no node was asked about, because the obstacle is the same for all.
  init(_ obstacle: String, by plugin: String, nodes: Int) {
    message = "0/\(nodes) nodes are available: \(obstacle)."
    json = (["all": .string("\(plugin): \(obstacle)")] as JSONValue).text()
  }

  func prefaced(by text: String) -> SchedulingVerdict {
    var verdict = self
    verdict.message = "\(text): \(message)"
    return verdict
  }

  /// Tells whether another message gives the same reasons, whatever its counts.
  func hasReasons(of other: String) -> Bool {
    func words(_ text: String) -> [Substring] {
      text.split { " ,.".contains($0) }.filter { !$0.allSatisfy { $0.isNumber || $0 == "/" } }
        .sorted()
    }
    return words(message) == words(other)
  }

  private static func message(_ answers: [Answer]) -> String {
    guard !answers.isEmpty else { return "no nodes available to schedule pods" }
    var counts: [Refusal: Int] = [:]
    for answer in answers {
      for refusal in answer.refusals { counts[refusal, default: 0] += 1 }
    }
    let reasons = counts.map { "\($0.value) \($0.key.reason)" }.sorted()
    return "0/\(answers.count) nodes are available: \(reasons.joined(separator: ", "))."
  }

  private static func listing(_ answers: [Answer]) -> JSONObject {
    var nodes = JSONObject()
    for answer in answers.prefix(listedMax) {
      let reasons = answer.refusals.map(\.reason).joined(separator: ", ")
      nodes[answer.node] = .string("\(answer.refusals.first?.filter ?? ""): \(reasons)")
    }
    var json = JSONObject()
    json["nodes"] = .object(nodes)
    if answers.count > listedMax {
      json["more"] = .number(JSONNumber(Int64(answers.count - listedMax)))
    }
    return json
  }
}
