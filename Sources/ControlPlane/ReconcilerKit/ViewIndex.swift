public import Objects

/// What a reconciler derives from the view and keeps up change by change, because deriving it anew
/// for each plan would cost too much.
///
/// An index only saves work. A plan that is made with a new one must be just as right.
public protocol ViewIndex: Sendable {
  /// Takes note of an object that came, changed or went. The view has the change already.
  mutating func update(old: StoredObject?, new: StoredObject?, in view: ClusterView)
}
