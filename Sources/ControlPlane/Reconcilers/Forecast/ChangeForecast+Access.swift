import Base
public import Objects
public import ReconcilerKit
public import Registry

/// Forecasts for a user, which must not reveal objects that the user may not read.
extension ChangeForecast {
  /// The key that stands for all webhooks and policies in access checks. Only a user who may read
  /// it sees the messages that name them.
  static let admissionKey = ObjectKey(.validatingWebhookConfiguration, name: "")

  /// Predicts the writes that the user may perform, and reports each other write as a problem.
  public init(
    of writes: [ProposedWrite], in view: ClusterView, at revision: Int64, settings: Settings,
    context: PlanContext, allows: (AccessAttributes) -> Bool
  ) {
    var (allowed, forbidden) = ([ProposedWrite](), [PredictedProblem]())
    for write in writes {
      let key = write.key
      // Check `get` first: a denied `create` or `update` would reveal whether the object exists.
      let verb = ["get", Self.authorizationVerb(of: write, exists: view[key] != nil)].first {
        !allows(AccessAttributes($0, key.kind, in: key.scope, name: $0 == "create" ? "" : key.name))
      }
      if let verb {
        forbidden.append(
          PredictedProblem(key, "forbidden: you may not \(verb) \(key.kind.qualifiedPlural)"))
      } else {
        allowed.append(write)
      }
    }
    self.init(of: allowed, in: view, at: revision, settings: settings, context: context)
    let written = Set(allowed.map(\.key))
    removeUnreadableResults { kind, key in
      kind == key.kind && written.contains(key)
        || allows(AccessAttributes("list", kind, in: key.namespace))
    }
    problems = forbidden + problems
  }

  /// Removes the results for objects that fail `isVisible`, and clears `unknowns`.
  public mutating func restrictResults(to isVisible: (ObjectKey) -> Bool) {
    removeUnreadableResults { isVisible($1) }
    unknowns = [:]
  }

  private static func authorizationVerb(of write: ProposedWrite, exists: Bool) -> String {
    switch write {
    case .set(_, nil): "delete"
    case .set: exists ? "update" : "create"
    case .apply: exists ? "patch" : "create"
    }
  }

  /// Removes the results that the user may not read. `mayRead` is called for an object, and for the
  /// pods in its namespace.
  private mutating func removeUnreadableResults(_ mayRead: (Kind, ObjectKey) -> Bool) {
    func isHidden(_ key: ObjectKey?) -> Bool { key.map { !mayRead($0.kind, $0) } ?? false }
    workloads.removeAll { isHidden($0.key) || !mayRead(.pod, $0.key) }
    warnings.removeAll { isHidden($0.key) }
    problems.removeAll { isHidden($0.key) }
    if isHidden(Self.admissionKey), unknowns.values.contains(Self.admissionKey) {
      unknowns["the decisions of admission webhooks and policies"] = .some(nil)
    }
    unknowns = unknowns.filter { !isHidden($0.value) }
  }
}
