/// The tables and notes that `keelson addon list` prints.
public struct AddOnListing: Sendable {
  public private(set) var overview = [["NAME", "VERSION", "STATE", "HEALTH", "SUMMARY"]]
  public private(set) var settings = [["SETTING", "VALUE", "MEANS"]]
  public private(set) var notes: [String] = []
  /// False if any add-on is unhealthy, partly enabled or partly disabled.
  public private(set) var isHealthy = true

  public init() {}

  /// `failure` describes why an enabled add-on is unhealthy.
  public mutating func add(_ addOn: AddOn, record: AddOnRecord?, failure: String?) {
    let state = record?.state ?? .disabled
    let health = state != .enabled ? "-" : failure == nil ? "healthy" : "unhealthy"
    let version = record?.version ?? addOn.version
    overview.append([addOn.name, "\(version)", state.rawValue, health, addOn.summary])
    settings += addOn.settings.map {
      [$0.name, record?.choices[$0.name] ?? $0.defaultValue, $0.help]
    }
    if failure != nil || state == .enabling || state == .disabling { isHealthy = false }
    guard let record else { return }
    let hostSuffix = record.host.isEmpty ? "" : " on \(record.host)"
    for note in [failure, Self.statusAdvice(on: record, of: addOn)].compactMap(\.self) {
      notes.append("\(addOn.name)\(hostSuffix): \(note)")
    }
  }

  private static func statusAdvice(on record: AddOnRecord, of addOn: AddOn) -> String? {
    let enable = "keelson addon enable \(addOn.name)"
    let disable = "keelson addon disable \(addOn.name)"
    return switch record.state {
    case .enabling: "the command '\(enable)' did not finish; run it again"
    case .disabling: "the command '\(disable)' did not finish; run it again"
    case .disabled:
      "the add-on is disabled, but some of its data remains; run '\(disable)' to list the data"
    case .enabled:
      record.version < addOn.version ? "run '\(enable)' to update to version \(addOn.version)" : nil
    }
  }
}
