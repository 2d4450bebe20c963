import Base

/// Orders the rows of `keelson top` by one column, the largest first.
public struct TopOrder: Sendable {
  private let measure: Measure
  private let column: Column

  private enum Column: String {
    case total, requested, used, free, limit
  }

  /// Reads `memory`, which means its use, or `memory.requested`. Returns nil for a column that the
  /// table of pods, or that of nodes, does not have.
  public init?(_ text: String, ofPods: Bool) {
    let words = text.split(byte: ".", maxSplits: 1, omittingEmptySubsequences: false)
    guard let measure = Measure(rawValue: String(words[0])),
      let column = words.count == 1 ? .used : Column(rawValue: String(words[1]))
    else { return nil }
    let isOfNodesOnly = measure == .pods || column == .total || column == .free
    guard ofPods ? !isOfNodesOnly : column != .limit else { return nil }
    self.measure = measure
    self.column = column
  }

  public func sorted(_ nodes: [NodeBalance]) -> [NodeBalance] {
    Self.sorted(nodes) { node in
      switch column {
      case .total, .limit: node[measure].total
      case .requested: node[measure].requested
      case .used: node[measure].used
      case .free: node[measure].free
      }
    }
  }

  public func sorted(_ pods: [PodBalance]) -> [PodBalance] {
    Self.sorted(pods) { pod in
      switch column {
      case .requested: pod.requested(measure)
      case .used: pod.used[measure]
      case .limit, .total, .free: pod.limit(measure)
      }
    }
  }

  /// Rows without a figure come last.
  private static func sorted<Row>(_ rows: [Row], by figure: (Row) -> Int64?) -> [Row] {
    rows.map { (row: $0, figure: figure($0) ?? -1) }.sorted { $0.figure > $1.figure }.map(\.row)
  }
}
