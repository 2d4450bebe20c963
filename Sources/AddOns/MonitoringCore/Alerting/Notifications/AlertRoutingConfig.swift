import JSON
import PromQL

/// One AlertmanagerConfig: its route tree, and the integrations of its receivers.
struct AlertRoutingConfig: Sendable {
  let origin: SourceObjectReference
  private var receivers: [String: [ReceiverIntegration]] = [:]
  private var root: AlertRoute?

  /// Reads the valid parts, and adds errors for the rest to `errors`.
  init(_ object: JSONValue, errors: inout [JSONFieldError]) {
    origin = SourceObjectReference(object)
    let spec = JSONField(object["spec"], path: "spec")
    errors += spec.ignoredMemberErrors(beside: ["route", "receivers"])
    for receiver in spec["receivers"].elements { addReceiver(receiver, errors: &errors) }
    do {
      root = try AlertRoute(
        spec["route"], below: nil, receivers: Set(receivers.keys), errors: &errors)
    } catch {
      errors.append(error.appendingExplanation("This AlertmanagerConfig sends no notifications"))
    }
  }

  var hasRoutes: Bool { root != nil }
  var integrations: [ReceiverIntegration] { receivers.valuesByKey.flatMap { $0 } }

  /// Returns the integrations and routes that receive an alert. The configuration in a namespace
  /// receives the alerts with that `namespace` label, and the alerts of that namespace's rules.
  func destinations(of labels: Labels, from rule: SourceObjectReference) -> [(
    integration: ReceiverIntegration, route: AlertRoute
  )] {
    let audience = [labels["namespace"], rule.namespace]
    guard let root, origin.isPrivileged || audience.contains(origin.namespace) else { return [] }
    return root.matchingRoutes(for: labels).flatMap { route in
      receivers[route.receiver, default: []].map { ($0, route) }
    }
  }

  private mutating func addReceiver(_ receiver: JSONField, errors: inout [JSONFieldError]) {
    let name = receiver["name"].text
    var integrations: [ReceiverIntegration] = []
    errors += receiver.ignoredMemberErrors(
      beside: ["name"] + ReceiverIntegration.Kind.allCases.map(\.rawValue))
    for kind in ReceiverIntegration.Kind.allCases {
      for (index, field) in receiver[kind.rawValue].elements.enumerated() {
        do {
          integrations.append(
            try ReceiverIntegration(
              field, kind: kind, origin: origin, receiver: name, index: index, errors: &errors))
        } catch {
          errors.append(
            error.appendingExplanation("This \(kind == .webhook ? "webhook" : "entry") is ignored"))
        }
      }
    }
    if receivers.updateValue(integrations, forKey: name) != nil {
      let fieldError = receiver["name"].error("each receiver must have a unique name")
      errors.append(
        fieldError.appendingExplanation("The earlier receiver with this name is ignored"))
    }
  }
}
