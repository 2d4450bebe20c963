import Base

/// Sorts the rows of `keelson top` by one column, in descending order.
public struct TopSortOrder: Sendable {
  private let resource: TopResource
  private let column: Column

  private enum Column: String {
    case total, requested, used, free, limit
  }

  /// Parses a column such as `memory.requested`, or `memory` for its usage. Returns nil for a
  /// column that the pod or node table does not have.
  public init?(_ text: String, ofPods: Bool) {
    let parts = text.split(byte: ".", maxSplits: 1, omittingEmptySubsequences: false)
    guard let resource = TopResource(rawValue: String(parts[0])),
      let column = parts.count == 1 ? .used : Column(rawValue: String(parts[1]))
    else { return nil }
    let isOfNodesOnly = resource == .pods || column == .total || column == .free
    guard ofPods ? !isOfNodesOnly : column != .limit else { return nil }
    self.resource = resource
    self.column = column
  }

  public func sorted(_ nodes: [NodeResourceSummary]) -> [NodeResourceSummary] {
    Self.sorted(nodes) { node in
      switch column {
      case .total, .limit: node[resource].total
      case .requested: node[resource].requested
      case .used: node[resource].used
      case .free: node[resource].free
      }
    }
  }

  public func sorted(_ pods: [PodResourceSummary]) -> [PodResourceSummary] {
    Self.sorted(pods) { pod in
      switch column {
      case .requested: pod.requestedAmount(resource)
      case .used: pod.used[resource]
      case .limit, .total, .free: pod.limit(resource)
      }
    }
  }

  /// Rows without a value are last.
  private static func sorted<Row>(_ rows: [Row], by value: (Row) -> Int64?) -> [Row] {
    rows.map { (row: $0, figure: value($0) ?? -1) }.sorted { $0.figure > $1.figure }.map(\.row)
  }
}
