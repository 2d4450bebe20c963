public import JSON
public import KubeClientCore

/// The changes that lead from the objects of a cluster to those of a bundle.
public struct EnablingPlan: Sendable {
  /// These objects are applied in order. They carry the add-on's label.
  public private(set) var applied: [(address: ObjectAddress, object: JSONValue)] = []
  /// Somebody else has made these namespaces and definitions, which are used as they are.
  public private(set) var reused: [ObjectAddress] = []
  /// An earlier version or other settings had these objects, and the bundle has them no more.
  public let pruned: [ObjectAddress]
  fileprivate let version: Int
  fileprivate let healthPath: String?

  /// `live` has those of the bundle's objects that exist. Throws if one of them is in the way, or
  /// if the record is that of a newer version.
  public init(
    _ addOn: AddOn, bundle: AddOnBundle, record: AddOnRecord, live: [ObjectAddress: JSONValue]
  ) throws(AddOnError) {
    guard record.version <= addOn.version || record.state == .disabled else {
      throw .newerVersionEnabled(record.version, available: addOn.version)
    }
    version = addOn.version
    healthPath = bundle.process?.healthPath
    let desired = bundle.addresses
    pruned = record.objects.filter { !desired.contains(where: $0.isSameObject) }
    var conflicts: [ObjectAddress] = []
    for (address, object) in zip(desired, bundle.objects) {
      guard live[address]?["metadata"]?["deletionTimestamp"]?.string == nil else {
        throw .beingDeleted(address)
      }
      if live[address]?.belongs(to: addOn.name) ?? true {
        applied.append((address, object.labelled(for: addOn.name)))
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
  /// Notes that a plan is about to be carried out, so that both old and new objects may exist.
  public mutating func begin(_ plan: EnablingPlan, on host: String) {
    self.host = host
    state = .enabling
    version = plan.version
    objects = plan.pruned + plan.applied.map(\.address)
  }

  /// Notes that a plan was carried out, though the objects in `retained` could not be pruned. Choices
  /// are remembered only now, when the API has accepted what follows from them.
  public mutating func finish(
    _ plan: EnablingPlan, keeping retained: [ObjectAddress], choices: [String: String]
  ) {
    self.choices = choices
    state = .enabled
    healthPath = plan.healthPath
    objects = retained + plan.applied.map(\.address)
  }
}

extension AddOnBundle {
  /// The addresses of the objects, in their order.
  public var addresses: [ObjectAddress] {
    objects.map { object in
      guard let address = ObjectAddress(of: object) else {
        preconditionFailure("each object of a bundle has an API version, a kind and a name")
      }
      return address
    }
  }
}
