public import KubeClientCore

/// An error that rejects an add-on command before anything is changed.
public enum AddOnError: Error, Hashable, CustomStringConvertible {
  case unknownAddOn(String, known: [String])
  /// The name is that of a built-in feature. `advice` explains how to use the feature.
  case builtInFeature(String, advice: String)
  case notAnAssignment(String)
  case unknownSetting(String, known: [String])
  case invalidSetting(String, expected: String)
  /// These objects of the bundle already exist, and the add-on did not create them.
  case nameConflict([APIObjectReference])
  case beingDeleted(APIObjectReference)
  case newerVersionEnabled(Int, available: Int)
  case unreadableRecord(location: String)

  public var description: String {
    switch self {
    case .unknownAddOn(let name, let known):
      "unknown add-on \"\(name)\"; available add-ons: \(Self.commaSeparatedList(known))"
    case .builtInFeature(let name, let advice): "\"\(name)\" is built in, not an add-on; \(advice)"
    case .notAnAssignment(let text): "--set \(text): expected KEY=VALUE"
    case .unknownSetting(let name, let known):
      "unknown setting \"\(name)\"; available settings: \(Self.commaSeparatedList(known))"
    case .invalidSetting(let assignment, let expected):
      "--set \(assignment): the value must be \(expected)"
    case .nameConflict(let objects):
      "existing objects have the same names as objects of the add-on; delete or rename them: "
        + Self.commaSeparatedList(objects.map(\.description))
    case .beingDeleted(let object):
      "\(object) is being deleted; try again after the deletion completes"
    case .newerVersionEnabled(let version, let available):
      "version \(version) of the add-on is enabled, but this binary has version \(available); "
        + "use a newer Keelson version, or disable the add-on first"
    case .unreadableRecord(let location):
      "cannot read the add-on state in \(location): it is invalid or from a newer Keelson version"
    }
  }

  private static func commaSeparatedList(_ names: [String]) -> String {
    names.isEmpty ? "none" : names.joined(separator: ", ")
  }
}
