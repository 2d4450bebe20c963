public import Objects

/// Data that a reconciler derives from the cache and updates incrementally, because recomputing it
/// for each plan would be too expensive.
///
/// An index is only an optimization. A plan must be equally correct with a newly built index.
public protocol ClusterViewIndex: Sendable {
  mutating func update(old: StoredObject?, new: StoredObject?, in view: ClusterView)
}
