public import Base

/// Bugs in the key space that the simulator must find.
public enum KeySpacePlantedBug: String, PlantableBug {
  /// A compaction drops a value that was still current at its revision.
  case currentValueCompacted = "current-value-compacted"
  /// A checkpoint does not list the compacted records that remain in its segments.
  case holesForgotten = "holes-forgotten"
  /// After a restart, keys are not attached to their leases.
  case leasedKeysForgotten = "leased-keys-forgotten"
  /// A renewal is acknowledged but has no effect.
  case renewalIgnored = "renewal-ignored"
  /// A watcher that is catching up skips one revision after each batch of events.
  case lateWatcherSkips = "late-watcher-skips"
  /// A watch gets a progress notification for a revision before its start.
  case progressBeforeStart = "progress-before-start"
  /// Cached permissions stay in use after users or roles change.
  case revokedPermissionKept = "revoked-permission-kept"
  /// A checkpoint does not record that authentication is enabled.
  case authForgotten = "auth-forgotten"
}
