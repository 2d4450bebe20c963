import Base

/// A host's record of the cluster settings that it has applied.
public struct AppliedSettings: Hashable, JSONRecord {
  /// The last settings that were applied completely, without the contents of files.
  public private(set) var settings = ClusterSettings()
  /// For each key, the values that the host may have received from the cluster. During an update,
  /// both the old and new values are listed, so that neither is mistaken for a local override after
  /// an interruption.
  public private(set) var inherited: [String: [String]] = [:]
  public private(set) var isInProgress = false

  public enum Step: Hashable, Sendable {
    case record(AppliedSettings)
    /// Writes these values to the host's settings and files, and restarts their components.
    case write([String: String])
  }

  public init() {}

  public func steps(to desired: ClusterSettings, local: [String: String]) -> [Step] {
    let changes = desired.differences(with: local, inherited: inherited).changes
    var done = AppliedSettings()
    done.settings = desired
    done.settings.files = [:]
    done.inherited = desired.values.mapValues { [$0] }
    guard !changes.isEmpty || isInProgress else { return [.record(done)] }
    var pending = self
    pending.isInProgress = true
    for (key, value) in changes { pending.inherited[key] = [local[key] ?? "", value] }
    return [.record(pending), .write(changes), .record(done)]
  }

  /// Returns true if the host has nothing to do for the settings with that id.
  public func isCurrent(_ id: String, local: [String: String]) -> Bool {
    settings.id == id && !isInProgress
      && settings.differences(with: local, inherited: inherited).changes.isEmpty
  }

  public static let jsonDefaults = AppliedSettings()
  public static let jsonMembers: Members = [
    .required("settings", \.settings), .required("inherited", \.inherited),
    .optional("isInProgress", \.isInProgress),
  ]
}
