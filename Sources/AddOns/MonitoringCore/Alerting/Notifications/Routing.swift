import JSON
import PromQL

/// One AlertmanagerConfig: its tree of routes, and the integrations at their ends.
struct Routing: Sendable {
  let origin: Origin
  private var receivers: [String: [Integration]] = [:]
  private var root: Route?

  /// Reads what works, and adds the rest to `mistakes`.
  init(_ object: JSONValue, mistakes: inout [JSONFieldError]) {
    origin = Origin(object)
    let spec = JSONField(object["spec"], path: "spec")
    mistakes += spec.ignored(beside: ["route", "receivers"])
    for receiver in spec["receivers"].elements { add(receiver, mistakes: &mistakes) }
    do {
      root = try Route(
        spec["route"], below: nil, receivers: Set(receivers.keys), mistakes: &mistakes)
    } catch {
      mistakes.append(error.causing("This AlertmanagerConfig sends no notifications"))
    }
  }

  var hasRoutes: Bool { root != nil }
  var integrations: [Integration] { receivers.valuesByKey.flatMap { $0 } }

  /// Lists where an alert goes. A namespace hears of the alerts about it, and of its own rules.
  func destinations(of labels: Labels, from rule: Origin) -> [(
    integration: Integration, route: Route
  )] {
    let audience = [labels["namespace"], rule.namespace]
    guard let root, origin.isPrivileged || audience.contains(origin.namespace) else { return [] }
    return root.ends(for: labels).flatMap { route in
      receivers[route.receiver, default: []].map { ($0, route) }
    }
  }

  private mutating func add(_ receiver: JSONField, mistakes: inout [JSONFieldError]) {
    let name = receiver["name"].text
    var integrations: [Integration] = []
    mistakes += receiver.ignored(beside: ["name"] + Integration.Kind.allCases.map(\.rawValue))
    for kind in Integration.Kind.allCases {
      for (index, field) in receiver[kind.rawValue].elements.enumerated() {
        do {
          integrations.append(
            try Integration(
              field, kind: kind, origin: origin, receiver: name, index: index, mistakes: &mistakes))
        } catch {
          mistakes.append(
            error.causing("This \(kind == .webhook ? "webhook" : "entry") is ignored"))
        }
      }
    }
    if receivers.updateValue(integrations, forKey: name) != nil {
      let mistake = receiver["name"].error("each receiver must have a unique name")
      mistakes.append(mistake.causing("The earlier receiver with this name is ignored"))
    }
  }
}
