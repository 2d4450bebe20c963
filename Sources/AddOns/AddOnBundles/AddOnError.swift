public import KubeClientCore

/// The reasons for which an add-on is refused before anything is changed.
public enum AddOnError: Error, Hashable, CustomStringConvertible {
  case unknownAddOn(String, known: [String])
  case notAnAssignment(String)
  case unknownSetting(String, known: [String])
  case invalidSetting(String, expected: String)
  /// These objects of the bundle exist, and somebody else has made them.
  case namesTaken([ObjectAddress])
  case beingDeleted(ObjectAddress)
  case newerVersionEnabled(Int, offered: Int)
  case unreadableRecord(place: String)

  public var description: String {
    switch self {
    case .unknownAddOn(let name, let known):
      "there is no add-on \"\(name)\"; there are: \(Self.list(known))"
    case .notAnAssignment(let text): "--set \(text): write KEY=VALUE"
    case .unknownSetting(let name, let known):
      "this add-on has no setting \"\(name)\"; it has: \(Self.list(known))"
    case .invalidSetting(let assignment, let expected):
      "--set \(assignment): it must be \(expected)"
    case .namesTaken(let objects):
      "the add-on needs the names of objects that it did not make; delete or rename them: "
        + Self.list(objects.map(\.description))
    case .beingDeleted(let object): "\(object) is being deleted; try again once it is gone"
    case .newerVersionEnabled(let version, let offered):
      "version \(version) is enabled, and this Keelson has only \(offered); "
        + "use a newer Keelson, or disable the add-on first"
    case .unreadableRecord(let place):
      "\(place) is no record of an add-on, or a newer Keelson wrote it"
    }
  }

  private static func list(_ names: [String]) -> String {
    names.isEmpty ? "none" : names.joined(separator: ", ")
  }
}
