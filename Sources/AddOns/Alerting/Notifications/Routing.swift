import Base
import JSON
import Series

/// One AlertmanagerConfig: its tree of routes, and the webhooks at their ends.
struct Routing: Sendable {
  let origin: Origin
  private var receivers: [String: [Webhook]] = [:]
  private var root: Route?

  /// A configuration in this namespace gets the alerts of the whole cluster.
  private static let clusterNamespace = "keelson-monitoring"

  /// Reads what works, and adds the rest to `mistakes`.
  init(_ object: JSONValue, mistakes: inout [Mistake]) {
    origin = Origin(object)
    let spec = Field(path: "spec", value: object["spec"] ?? .null)
    mistakes += spec.unsupported(beside: ["route", "receivers"])
    for receiver in spec["receivers"].elements { add(receiver, mistakes: &mistakes) }
    do {
      root = try Route(spec["route"], below: nil, receivers: Set(receivers.keys))
    } catch {
      mistakes.append(error)
    }
  }

  var webhooks: [Webhook] { receivers.valuesByKey.flatMap { $0 } }

  /// Lists where an alert goes. A namespace hears of the alerts about it, and of its own rules.
  func destinations(of labels: Labels, from rule: Origin) -> [(webhook: Webhook, route: Route)] {
    let audience = [Self.clusterNamespace, labels["namespace"], rule.namespace]
    guard let root, audience.contains(origin.namespace) else { return [] }
    return root.ends(for: labels).flatMap { route in
      receivers[route.receiver, default: []].map { ($0, route) }
    }
  }

  private mutating func add(_ receiver: Field, mistakes: inout [Mistake]) {
    let name = receiver["name"].text
    var webhooks: [Webhook] = []
    mistakes += receiver.unsupported(beside: ["name", "webhookConfigs"])
    for (index, field) in receiver["webhookConfigs"].elements.enumerated() {
      do {
        webhooks.append(try Webhook(field, origin: origin, receiver: name, index: index))
      } catch {
        mistakes.append(error)
      }
    }
    if receivers.updateValue(webhooks, forKey: name) != nil {
      mistakes.append(receiver["name"].mistake("each receiver needs a name of its own"))
    }
  }
}

/// One node of the tree. It inherits from its parent all but the matchers and `continue`.
struct Route: Sendable {
  let receiver: String
  let repeatMilliseconds: Int64?
  private let groupBy: [String]
  private let matchers: [LabelMatcher]
  private let continues: Bool
  private var children: [Route] = []

  /// In `groupBy` this stands for all labels, so that each alert is a group by itself.
  private static let allLabels = "..."
  private static let fields = [
    "receiver", "matchers", "routes", "continue", "groupBy", "groupWait", "groupInterval",
    "repeatInterval", "muteTimeIntervals", "activeTimeIntervals",
  ]

  init(_ field: Field, below parent: Route?, receivers: Set<String>) throws(Mistake) {
    receiver = field["receiver"].value.string ?? parent?.receiver ?? ""
    guard receivers.contains(receiver) else {
      throw field["receiver"].mistake("\(GoText.quoted(receiver)) is not among spec.receivers")
    }
    repeatMilliseconds =
      try field["repeatInterval"].milliseconds(atLeast: 1000) ?? parent?.repeatMilliseconds
    let inherited = parent?.groupBy ?? [Self.allLabels]
    groupBy = field["groupBy"].isSet ? field["groupBy"].elements.map(\.text) : inherited
    matchers = try field["matchers"].elements.map(Self.matcher)
    // A route that overlooked a misspelt `matchers` would take every alert.
    if let mistake = field.unsupported(beside: Self.fields).first { throw mistake }
    continues = field["continue"].value == true
    for child in field["routes"].elements {
      children.append(try Route(child, below: self, receivers: receivers))
    }
  }

  /// An alert goes to the first child that matches, and stays here if none does.
  func ends(for labels: Labels) -> [Route] {
    guard matchers.allSatisfy({ $0.accepts(labels[$0.name]) }) else { return [] }
    var found: [Route] = []
    for child in children {
      let ends = child.ends(for: labels)
      found += ends
      if !ends.isEmpty, !child.continues { break }
    }
    return found.isEmpty ? [self] : found
  }

  func groupLabels(of labels: Labels) -> Labels {
    groupBy.contains(Self.allLabels) ? labels : Labels(groupBy.map { ($0, labels[$0]) })
  }

  private static func matcher(_ field: Field) throws(Mistake) -> LabelMatcher {
    guard field["name"].isSet else {
      throw field.mistake("write a matcher as {name: ..., value: ...}")
    }
    let sign = field["matchType"].value.string ?? (field["regex"].value == true ? "=~" : "=")
    guard let relation = LabelMatcher.Relation(rawValue: sign) else {
      throw field["matchType"].mistake("must be one of =, !=, =~ and !~")
    }
    return try field["value"].parsed { try LabelMatcher(field["name"].text, relation, $0) }
  }
}

extension Field {
  /// Names each member that is not among the known ones, lest its author count on it.
  func unsupported(beside known: [String]) -> [Mistake] {
    names.filter { !known.contains($0) }.map {
      self[$0].mistake("is not supported; these are: \(known.joined(separator: ", "))")
    }
  }
}
