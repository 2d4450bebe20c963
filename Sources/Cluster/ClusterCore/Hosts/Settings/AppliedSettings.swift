import Base

/// A host's record of the cluster settings that it has applied.
struct AppliedSettings: Hashable, JSONRecord {
  /// The last settings that were applied completely, without the contents of files.
  private(set) var settings: ClusterSettings
  /// For each key, the values that the host may have received from the cluster. During an update,
  /// both the old and new values are listed, so that neither is mistaken for a local override after
  /// an interruption.
  private(set) var inherited: [String: [String]]
  private(set) var isInProgress = false

  init(completed: ClusterSettings = ClusterSettings()) {
    (settings, inherited) = (completed, completed.values.mapValues { [$0] })
    settings.files = [:]
  }

  /// Returns the record to save before the changes are written, or nil if nothing has to be.
  func beginning(_ changes: [String: String], local: [String: String]) -> AppliedSettings? {
    guard !changes.isEmpty || isInProgress else { return nil }
    var pending = self
    pending.isInProgress = true
    for (key, value) in changes { pending.inherited[key] = [local[key] ?? "", value] }
    return pending
  }

  /// Returns true if the host has nothing to do for the settings with that id.
  func isCurrent(_ id: String, local: [String: String]) -> Bool {
    settings.id == id && !isInProgress
      && settings.differences(with: local, inherited: inherited).changes.isEmpty
  }

  static let jsonDefaults = AppliedSettings()
  static let jsonMembers: Members = [
    .required("settings", \.settings), .required("inherited", \.inherited),
    .optional("isInProgress", \.isInProgress),
  ]
}
