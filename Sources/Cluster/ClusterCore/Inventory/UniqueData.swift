/// The data that only one host has. `status`, `reset`, `hosts remove` and `hosts retire`
/// all decide from it.
public struct UniqueData: Hashable, Sendable {
  /// The bound PVCs as `NAMESPACE/NAME`.
  public let claims: [String]
  /// The items of which no other host has a copy, except for volumes.
  public let items: [HostInventory.Item]

  /// `others` are the inventories of the other hosts that are known.
  public init(claims: [String], inventory: HostInventory, others: [HostInventory]) {
    self.claims = claims.sorted()
    // Each host writes its own backups, so only the last host that has any loses something.
    let hasOtherBackups = others.contains { $0.items.contains { $0.kind == .backup } }
    items = inventory.items.filter { item in
      item.kind != .volume && !(item.kind == .backup && hasOtherBackups)
        && !others.contains { $0.contains(item) }
    }
  }

  public func names(of kind: HostInventory.Kind) -> [String] {
    items.filter { $0.kind == kind }.map(\.name)
  }

  /// One line for each kind of data that workloads or add-ons use.
  var linesForDataInUse: [String] {
    [
      ("the volumes of the PVCs", claims), ("the add-ons", names(of: .addOn)),
      ("the images", names(of: .image)),
    ]
    .filter { !$1.isEmpty }.map { "\($0) \($1.abbreviated)" }
  }

  /// Describes the consequences of removing a host that is down, or returns nil if there are none.
  func removalWarning(for name: String) -> String? {
    let backups = names(of: .backup).isEmpty ? [] : ["the cluster's only backups"]
    let lines = linesForDataInUse + backups
    guard !lines.isEmpty else { return nil }
    let advice = [
      claims.isEmpty
        ? nil
        : "Pods that use these PVCs stay pending until a host of that name joins with the data. If "
          + "it is lost, restore them with 'keelson restore FILE --claim PVC --node NODE', or delete "
          + "them.",
      names(of: .addOn).isEmpty
        ? nil : "Run 'keelson addon enable' for each add-on on another host.",
    ]
    return (["only \(name) has " + lines.joined(separator: "; ") + "."] + advice.compactMap(\.self))
      .joined(separator: " ")
  }
}
