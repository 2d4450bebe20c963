import JSON

extension Relabeling {
  static func parseList(_ name: String, in endpoint: JSONValue) throws(DiscoveryError)
    -> [Relabeling]
  {
    try endpoint.arrayAtPath(name).enumerated().map { index, step throws(DiscoveryError) in
      try Relabeling(step, at: "\(name)[\(index)]")
    }
  }

  private init(_ json: JSONValue, at field: String) throws(DiscoveryError) {
    let (name, regex) = (json.stringAtPath("action").lowercased(), json.stringAtPath("regex"))
    guard let action = name.isEmpty ? .replace : Action(rawValue: name) else {
      let known = Action.allCases.map(\.rawValue).joined(separator: ", ")
      throw DiscoveryError("\(field).action is \(name): expected one of \(known)")
    }
    do {
      try self.init(action, regex: regex.isEmpty ? "(.*)" : regex)
    } catch {
      throw DiscoveryError("\(field).regex: \(error)")
    }
    sourceLabels = json.arrayAtPath("sourceLabels").compactMap(\.string)
    separator = json["separator"]?.string ?? separator
    replacement = json["replacement"]?.string ?? replacement
    targetLabel = json.stringAtPath("targetLabel")
    let isTemplate = action == .replace && targetLabel.contains("$")
    guard !action.needsTargetLabel || targetLabel.isLabelName || isTemplate else {
      throw DiscoveryError("\(field).targetLabel: expected a name of letters, digits and _")
    }
  }
}
