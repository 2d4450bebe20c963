import Base
import JSON
public import Objects

/// The cluster's admission webhooks and policies. Each is compiled once, when it is written.
public struct AdmissionRules: Sendable {
  /// The webhooks in call order: sorted by configuration name.
  public private(set) var mutating: [Webhook] = []
  public private(set) var validating: [Webhook] = []
  public private(set) var validatingPolicies = BoundPolicies()
  public private(set) var mutatingPolicies = BoundPolicies()

  /// The kinds that configure admission. Their objects are never passed to a webhook or policy, so
  /// that a broken webhook can be removed.
  public static let kinds: [Kind] = [
    .mutatingWebhookConfiguration, .validatingAdmissionPolicy, .validatingAdmissionPolicyBinding,
    .validatingWebhookConfiguration, .mutatingAdmissionPolicy, .mutatingAdmissionPolicyBinding,
  ]

  public init() {}

  public var isEmpty: Bool { !mutates && validating.isEmpty && validatingPolicies.bound.isEmpty }

  public var mutates: Bool { !mutating.isEmpty || !mutatingPolicies.bound.isEmpty }

  public static func isConfiguration(_ kind: Kind) -> Bool {
    kind.group == "admissionregistration.k8s.io" && kinds.contains(kind)
  }

  /// Records an added or changed object, or a deletion if `object` is nil.
  public mutating func update(_ key: ObjectKey, _ object: StoredObject?) {
    guard Self.isConfiguration(key.kind) else { return }
    let json = object?.json
    switch key.kind {
    case .mutatingWebhookConfiguration:
      Self.replaceWebhooks(key.name, by: json, in: &mutating, true)
    case .validatingWebhookConfiguration:
      Self.replaceWebhooks(key.name, by: json, in: &validating, false)
    case .validatingAdmissionPolicy: validatingPolicies.set(policy: key.name, to: json)
    case .mutatingAdmissionPolicy: mutatingPolicies.set(policy: key.name, to: json)
    case .mutatingAdmissionPolicyBinding: mutatingPolicies.set(binding: key.name, to: json)
    default: validatingPolicies.set(binding: key.name, to: json)
    }
  }

  private static func replaceWebhooks(
    _ configuration: String, by json: JSONObject?, in webhooks: inout [Webhook], _ isMutating: Bool
  ) {
    webhooks.removeAll { $0.configuration == configuration }
    let new = (json?["webhooks"]?.array ?? []).map {
      Webhook($0, of: configuration, isMutating: isMutating)
    }
    let insertionIndex = webhooks.firstIndex { $0.configuration > configuration } ?? webhooks.count
    webhooks.insert(contentsOf: new, at: insertionIndex)
  }

}

/// The policies of one kind, and their bindings.
public struct BoundPolicies: Sendable {
  /// The policies that have a binding. Policies and bindings are sorted by name.
  public private(set) var bound: [(policy: AdmissionPolicy, bindings: [PolicyBinding])] = []
  private var policies: [String: AdmissionPolicy] = [:]
  private var bindings: [String: PolicyBinding] = [:]

  fileprivate mutating func set(policy name: String, to json: JSONObject?) {
    policies[name] = json.map { AdmissionPolicy($0) }
    rebuildBoundPolicies()
  }

  fileprivate mutating func set(binding name: String, to json: JSONObject?) {
    bindings[name] = json.map(PolicyBinding.init)
    rebuildBoundPolicies()
  }

  private mutating func rebuildBoundPolicies() {
    let byPolicy = Dictionary(
      grouping: bindings.keys.sorted().compactMap { bindings[$0] }, by: \.policyName)
    bound = byPolicy.keys.sorted().compactMap { name in
      policies[name].map { ($0, byPolicy[name] ?? []) }
    }
  }
}

extension Kind {
  public static let mutatingWebhookConfiguration = admissionKind("mutatingwebhookconfigurations")
  public static let validatingWebhookConfiguration = admissionKind(
    "validatingwebhookconfigurations")
  public static let mutatingAdmissionPolicy = admissionKind("mutatingadmissionpolicies")
  public static let mutatingAdmissionPolicyBinding = admissionKind(
    "mutatingadmissionpolicybindings")
  public static let validatingAdmissionPolicy = admissionKind("validatingadmissionpolicies")
  public static let validatingAdmissionPolicyBinding = admissionKind(
    "validatingadmissionpolicybindings")

  private static func admissionKind(_ plural: String) -> Kind {
    guard let kind = storedKind(plural: plural) else {
      preconditionFailure("\(plural) is not a stored kind")
    }
    return kind
  }
}
