public import Base

/// Bugs in the key space that the simulator must find.
public enum KeySpacePlantedBug: String, PlantableBug {
  /// A compaction drops a value that was still current at its revision.
  case currentValueCompacted = "current-value-compacted"
  /// A checkpoint does not list the holes of its segments.
  case holesForgotten = "holes-forgotten"
  /// Behind a start, keys do not hang on their leases.
  case leasedKeysForgotten = "leased-keys-forgotten"
  /// A renewal is answered, and changes nothing.
  case renewalIgnored = "renewal-ignored"
  /// A watcher that catches up loses the revision behind each of its turns.
  case lateWatcherSkips = "late-watcher-skips"
  /// A watch gets a progress notification for a revision before its start.
  case progressBeforeStart = "progress-before-start"
  /// Cached permissions stay in use after users or roles change.
  case revokedPermissionKept = "revoked-permission-kept"
  /// A checkpoint does not record that authentication is enabled.
  case authForgotten = "auth-forgotten"
}
