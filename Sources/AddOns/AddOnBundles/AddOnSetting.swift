import Base

/// A value that the user chooses by `keelson addon enable NAME --set KEY=VALUE`.
public struct AddOnSetting: Sendable {
  public let name: String
  public let defaultValue: String
  public let help: String
  let format: ValueFormat
  /// Whether a value other than the default is the path of a file on the add-on's host.
  public var isHostFile = false
  /// The default before a version of the add-on. An add-on that was enabled with it keeps it as an
  /// explicit setting, because its clients depend on it.
  var earlierDefault: (value: String, beforeVersion: Int)?

  struct ValueFormat: Sendable {
    /// A description of the valid values, which completes the sentence "The value must be ...".
    let description: String
    let accepts: @Sendable (String) -> Bool

    static let duration = ValueFormat(description: "a duration from 1s to 87600h, such as 90m") {
      Duration(goText: $0).map { $0 >= .seconds(1) && $0 <= .seconds(87_600 * 3600) } ?? false
    }

    static let size = ValueFormat(description: "a whole number of Mi, Gi or Ti, such as 20Gi") {
      ["Mi", "Gi", "Ti"].contains($0.suffix(2))
        && (1..<1_000_000).contains(Int($0.dropLast(2)) ?? 0)
    }

    func alsoAccepting(_ word: String) -> ValueFormat {
      ValueFormat(description: "\(description), or \(word)") { $0 == word || accepts($0) }
    }
  }
}

extension AddOn {
  /// Returns the user's settings after applying `assignments`, each of which is `KEY=VALUE`. An
  /// empty value restores the default. Earlier settings that are invalid in this version are
  /// dropped.
  public func userSettings(
    after assignments: [String], earlier: [String: String]
  ) throws(AddOnError) -> [String: String] {
    var choices = earlier.filter { setting($0.key)?.format.accepts($0.value) == true }
    for assignment in assignments {
      let parts = assignment.split(byte: "=", maxSplits: 1, omittingEmptySubsequences: false)
      guard parts.count == 2 else { throw .notAnAssignment(assignment) }
      let (key, value) = (String(parts[0]), String(parts[1]))
      guard let format = setting(key)?.format else {
        throw .unknownSetting(key, known: settings.map(\.name))
      }
      guard value.isEmpty || format.accepts(value) else {
        throw .invalidSetting(assignment, expected: format.description)
      }
      choices[key] = value.isEmpty ? nil : value
    }
    return choices
  }

  /// Returns the settings that a version of the add-on has stored, with that version's defaults
  /// where they differ from today's.
  func choices(_ stored: [String: String], ofVersion version: Int) -> [String: String] {
    var choices = stored
    for setting in settings {
      guard let earlier = setting.earlierDefault, version < earlier.beforeVersion else { continue }
      choices[setting.name] = stored[setting.name] ?? earlier.value
    }
    return choices
  }

  public func effectiveSettings(with choices: [String: String]) -> [String: String] {
    Dictionary(
      uniqueKeysWithValues: settings.map { ($0.name, choices[$0.name] ?? $0.defaultValue) })
  }

  private func setting(_ name: String) -> AddOnSetting? { settings.first { $0.name == name } }
}
