import Base
import JSON
import Objects
import ReconcilerKit
import Schemas

extension ObjectRegistry {
  /// Copies the managed fields of a server-side apply to a subresource.
  static func copyManagedFields(
    _ context: PlanContext, from applied: JSONObject, into object: inout JSONObject
  ) {
    guard context.manager?.operation == .apply else { return }
    object.editMember("metadata") { $0["managedFields"] = applied["metadata"]?["managedFields"] }
  }

  /// Updates the managed fields if the context has a field manager. Both objects have their
  /// defaults. Admission has not run yet, so the fields that it adds have no owner.
  ///
  /// An applied object already has its managed fields. If it is unchanged, the old ones are
  /// restored with their timestamps, so that nothing is written.
  static func updateManagedFields(
    _ context: PlanContext, from old: JSONObject?, to new: inout JSONObject, of kind: Kind,
    subresource: String? = nil
  ) {
    guard var manager = context.manager else { return }
    // Objects are compared in their storage version.
    manager.apiVersion = kind.apiVersion
    if let subresource { manager.subresource = subresource }
    switch manager.operation {
    case .update:
      ManagedFields.recordWrite(manager, from: old, to: &new, of: kind, at: context.now)
    case .apply:
      if let old { restoreManagedFieldsIfUnchanged(of: old, in: &new) }
    }
  }

  /// Restores the old object if the new one differs only in the timestamps of its managed fields.
  static func restoreManagedFieldsIfUnchanged(of old: JSONObject, in new: inout JSONObject) {
    guard let before = old["metadata"]?["managedFields"],
      ManagedFields.isEquivalent(before, new["metadata"]?["managedFields"])
    else { return }
    var same = new
    same.editMember("metadata") { $0["managedFields"] = before }
    if same == old { new = same }
  }
}
