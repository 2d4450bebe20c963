public import JSON

extension Template {
  /// Expands the template with Alertmanager's data, given as its webhook message. `escape` is
  /// applied to the names and values of labels and annotations.
  public func expand(notification: JSONValue, escape: (String) -> String) throws -> String {
    func fields(of object: JSONValue) -> [String: TemplateValue] {
      var fields: [String: TemplateValue] = [:]
      for member in object.object?.members ?? [] where member.value.array == nil {
        let labels = member.value.object?.members.map {
          (escape($0.name), escape($0.value.string ?? ""))
        }
        fields[member.name.prefix(1).uppercased() + member.name.dropFirst()] =
          labels.map { .labels(Labels($0)) } ?? TemplateValue(member.value)
      }
      return fields
    }
    var data = fields(of: notification)
    data["Alerts"] = .list((notification["alerts"]?.array ?? []).map { .record(fields(of: $0)) })
    var expansion = TemplateExpansion(fields: data, query: nil)
    expansion.entities = ["<", ">", "\"", "'", "&"].map { (escape($0), $0) }
    try expansion.execute(nodes, dot: .record(data))
    return expansion.output
  }
}

extension TemplateValue {
  /// Calls a method that Alertmanager defines on lists of alerts, labels or pairs. Returns nil if
  /// there is no such method.
  func callMethod(_ name: String) throws(TemplateError) -> TemplateValue? {
    switch (self, name) {
    case (.list(let alerts), "Firing"), (.list(let alerts), "Resolved"):
      return .list(alerts.filter { (try? $0.field("Status")) == .text(name.lowercased()) })
    case (.list(let pairs), "Names"), (.list(let pairs), "Values"):
      return .list(
        try pairs.map { pair throws(TemplateError) in try pair.field(String(name.dropLast())) })
    case (.labels(let labels), _)
    where ["SortedPairs", "Names", "Values"].contains(name) && labels[name].isEmpty:
      let sorted =
        labels.pairs.filter { $0.name == "alertname" }
        + labels.pairs.filter { $0.name != "alertname" }
      let pairs = TemplateValue.list(
        sorted.map { .record(["Name": .text($0.name), "Value": .text($0.value)]) })
      return try pairs.callMethod(name) ?? pairs
    case (.text, "UTC"), (.text, "Local"): return self
    default: return nil
    }
  }
}
