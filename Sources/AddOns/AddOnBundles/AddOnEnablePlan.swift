public import JSON
public import KubeClientCore

/// The changes that make a cluster's objects match an add-on's bundle.
public struct AddOnEnablePlan: Sendable {
  /// The objects to apply, in order. They have the add-on's label.
  public private(set) var applied: [(address: APIObjectReference, object: JSONValue)] = []
  /// The existing Namespaces and CRDs that the add-on did not create. They are used unchanged.
  public private(set) var reused: [APIObjectReference] = []
  /// The objects of an earlier version or of earlier settings that are no longer in the bundle.
  public let pruned: [APIObjectReference]
  fileprivate let version: Int
  fileprivate let healthPath: String?

  /// `live` contains the bundle's objects that already exist. Throws if any of them conflicts with
  /// the add-on, or if a newer version of the add-on is enabled.
  public init(
    _ addOn: AddOn, bundle: AddOnBundle, record: AddOnRecord, live: [APIObjectReference: JSONValue]
  ) throws(AddOnError) {
    guard record.version <= addOn.version || record.state == .disabled else {
      throw .newerVersionEnabled(record.version, available: addOn.version)
    }
    version = addOn.version
    healthPath = bundle.process?.healthPath
    let desired = bundle.addresses
    pruned = record.objects.filter { !desired.contains(where: $0.isSameObject) }
    var conflicts: [APIObjectReference] = []
    for (address, object) in zip(desired, bundle.objects) {
      guard live[address]?.isBeingDeleted != true else { throw .beingDeleted(address) }
      if live[address]?.belongs(to: addOn.name) ?? true {
        applied.append((address, object.withAddOnLabel(for: addOn.name)))
      } else if address.holdsObjects {
        reused.append(address)
      } else {
        conflicts.append(address)
      }
    }
    guard conflicts.isEmpty else { throw .nameConflict(conflicts) }
  }
}

extension AddOnRecord {
  /// Records that a plan is about to be executed. Both old and new objects may exist during
  /// execution.
  public mutating func recordStart(_ plan: AddOnEnablePlan, on host: String) {
    self.host = host
    state = .enabling
    version = plan.version
    objects = plan.pruned + plan.applied.map(\.address)
  }

  /// Records that a plan was executed, except that the objects in `retained` could not be pruned.
  /// The settings are stored only now, after the API has accepted the resulting objects.
  public mutating func recordCompletion(
    _ plan: AddOnEnablePlan, keeping retained: [APIObjectReference], choices: [String: String]
  ) {
    self.choices = choices
    state = .enabled
    healthPath = plan.healthPath
    objects = retained + plan.applied.map(\.address)
  }
}

extension AddOnBundle {
  public var addresses: [APIObjectReference] {
    objects.map { object in
      guard let address = APIObjectReference(of: object) else {
        preconditionFailure("each object of a bundle has an API version, a kind and a name")
      }
      return address
    }
  }
}
