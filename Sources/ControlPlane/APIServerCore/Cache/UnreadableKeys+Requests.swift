import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Schemas

extension UnreadableKeys {
  /// Handles an authorized request that depends on an unreadable key: deletes the key for a delete
  /// request, and throws 500 otherwise. Returns nil for all other requests.
  func handleRequest(_ exchange: RequestState, _ serving: ServerContext) throws(APIStatus)
    -> HandlerAction?
  {
    guard count > 0, let requested = exchange.info.resource else { return nil }
    let definition = ObjectKey(
      .customResourceDefinition, name: "\(requested.plural).\(requested.group)")
    if let entry = self[StoreKey.object(definition).bytes] { throw .unreadable([entry]) }
    guard
      let resource = serving.view.types.resource(
        group: requested.group, version: requested.version, plural: requested.plural),
      let kind = resource.storedKind
    else { return nil }
    let verb = exchange.info.verb
    let key = ObjectKey(kind, namespace: requested.namespace, name: requested.name)
    if !requested.name.isEmpty, let entry = self[StoreKey.object(key).bytes] {
      // An encoded slash in the name must not reach an object that was not authorized.
      guard entry.object == nil || entry.object == key else { throw .noSuchPath }
      guard verb == .delete, requested.subresource.isEmpty else { throw .unreadable([entry]) }
      return try delete(entry, at: key, exchange, serving)
    }
    var needed: [UnreadableKey] = []
    if requested.name.isEmpty, [.list, .watch, .deletecollection].contains(verb) {
      let options = try ListOptions(
        exchange.info.target, of: resource.kind, isWatch: verb == .watch)
      if verb == .watch, case .at = options.revision, options.sendsInitialEvents != true {
        return nil
      }
      let scope = ListWatchScope(
        kind, namespace: requested.namespace.isEmpty ? nil : requested.namespace, options.selector)
      let name = options.selector.fields.name
      needed = matchingEntries { scope.covers($0) && $0.name.hasSameBytes(of: name ?? $0.name) }
    }
    if [.create, .update, .patch, .delete, .deletecollection].contains(verb) {
      needed += matchingEntries { Self.isReadByAdmission(of: key, verb, reads: $0) }
    }
    if requested.subresource == "eviction" {
      needed += matchingEntries { $0.kind == .podDisruptionBudget && $0.namespace == key.namespace }
    }
    guard needed.isEmpty else { throw .unreadable(needed) }
    return nil
  }

  /// Throws if a transaction requires that an unreadable key does not exist or is unchanged.
  func requireNoUnreadableKeys(_ transaction: ObjectTransaction) throws(APIStatus) {
    guard count > 0 else { return }
    let needed = transaction.compares.compactMap { self[$0.key] }
    guard needed.isEmpty else { throw .unreadable(needed) }
  }

  /// Whether admission reads `other` for a write of `key`, which fails if `other` is unreadable.
  private static func isReadByAdmission(
    of key: ObjectKey, _ verb: RequestInfo.Verb, reads other: ObjectKey
  )
    -> Bool
  {
    if AdmissionRules.isConfiguration(other.kind) {
      return !AdmissionRules.isConfiguration(key.kind)
    }
    if other.kind == .namespace { return other.name == key.namespace }
    return (other.kind == .resourceQuota || other.kind == .limitRange)
      && other.namespace == key.namespace && verb != .delete && verb != .deletecollection
  }

  /// Deletes the key immediately. Finalizers and admission do not apply, because they need the
  /// object.
  private func delete(
    _ entry: UnreadableKey, at key: ObjectKey, _ exchange: RequestState, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    let request = try DeleteRequest(exchange)
    // Neither the UID nor the node of the object can be verified.
    guard request.uid == nil, NodeRestriction(exchange.user, serving) == nil else {
      throw .unreadable([entry])
    }
    if let version = request.resourceVersion, version != String(entry.modRevision) {
      throw APIStatus(.conflict(key.kind, name: key.name, reason: WriteRejection.modifiedMessage))
    }
    let details = APIStatus.Details(name: key.name, group: key.kind.group, kind: key.kind.plural)
    let status: JSONValue = [
      "kind": "Status", "apiVersion": "v1", "metadata": [:], "status": "Success",
      "details": details.json,
    ]
    let response = ResponseFormat.plain.response(.ok, json: Bytes(status.text()))
    if request.isDryRun { return exchange.isFresh ? .respond(response) : .refresh }
    let transaction = ObjectTransaction(
      compares: [.init(key: entry.key, modRevision: entry.modRevision)],
      writes: [.delete(key: .object(key))])
    return .commit(PendingCommit(transaction, then: .respond { _ in response }))
  }
}
