import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Schemas

/// The progress of a collection deletion. Each object is deleted in its own Txn, so that no
/// revision changes two objects of a collection.
struct CollectionDeletion: Sendable {
  /// The objects as they were when the request arrived, in key order.
  var objects: [StoredObject]
  /// The objects whose custom fields have not yet been matched against the field selector.
  var unfiltered: ArraySlice<StoredObject> = []
  /// The in-flight webhook conversion of the first batch of `unfiltered`.
  var conversion: ConversionWebhookCall?
  var next = 0
  /// The revision of the cache that the objects were read from.
  let revision: Int64
  var warnings: [String] = []
}

/// Handles DELETE of a collection.
extension WriteRequest {
  private static let warningsMax = 256

  mutating func deleteCollection(_ exchange: inout RequestState) throws(APIStatus) -> HandlerAction
  {
    let request = try DeleteRequest(exchange)
    exchange.warnings = request.warnings(for: target.kind)
    var deletion: CollectionDeletion
    if let inProgress = exchange.deletion {
      deletion = inProgress
      // Move on to the next object after a commit. An object that remains because of finalizers
      // must not be sent to webhooks again.
      if case .committed? = exchange.lastResult {
        (deletion.next, exchange.lastResult) = (inProgress.next + 1, nil)
      }
    } else {
      guard exchange.isFresh else { return .refresh }
      deletion = try selectObjects(by: exchange.info.target)
    }
    if let verdict = try filterByCustomFields(&deletion, &exchange) {
      exchange.deletion = deletion
      return verdict
    }
    exchange.warnings += deletion.warnings
    while deletion.next < deletion.objects.count {
      exchange.deletion = deletion
      let transaction = try transaction(
        deleting: deletion.objects[deletion.next], request, among: deletion)
      for warning in transaction?.warnings ?? []
      where deletion.warnings.count < Self.warningsMax && !deletion.warnings.contains(warning) {
        deletion.warnings.append(warning)
      }
      guard let transaction, !transaction.writes.isEmpty, !request.isDryRun else {
        deletion.next += 1
        continue
      }
      exchange.deletion = deletion
      return .commit(PendingCommit(transaction, then: .rerunHandler))
    }
    let (kind, representation) = (target.served, representation)
    let states = deletion.objects.compactMap(ObjectAtRevision.init)
    let respond: @Sendable ([ObjectAtRevision]) -> HandlerAction = {
      [revision = deletion.revision] states in
      .respond(representation.response(.ok, document: Self.listObject(states, kind, at: revision)))
    }
    guard let custom = kind.custom else { return respond(states) }
    return try ReadHandler.respondAfterConversion(
      states, to: custom, &exchange, serving, finish: respond)
  }

  /// Returns nil for an object that has already been deleted or recreated. Preconditions apply to
  /// each object.
  private mutating func transaction(
    deleting listed: StoredObject, _ request: DeleteRequest, among deletion: CollectionDeletion
  ) throws(APIStatus) -> ObjectTransaction? {
    guard let current = serving.view[listed.key], current.meta.uid == listed.meta.uid else {
      return nil
    }
    // An object that this request has already marked for deletion has a new resourceVersion, so its
    // preconditions are not checked again.
    if !current.meta.isBeingDeleted || listed.meta.isBeingDeleted {
      try checkPreconditions(request, current)
    }
    return try makeTransaction([.delete(current, request.options(for: current))], manager: nil)
  }

  private func selectObjects(by target: APIRequestTarget) throws(APIStatus) -> CollectionDeletion {
    let options = try ListOptions(target, of: self.target.served, isWatch: false)
    let namespace = self.target.namespace
    let scope = ListWatchScope(
      self.target.served, namespace: namespace.isEmpty ? nil : namespace, options.selector)
    let found = scope.candidates(in: serving.view, serving.labels).filter {
      scope.selector.matches($0)
    }
    guard scope.selector.fields.hasCustomFields else {
      return CollectionDeletion(objects: found, revision: serving.revision)
    }
    return CollectionDeletion(objects: [], unfiltered: found[...], revision: serving.revision)
  }

  /// Filters the objects by their custom fields in the requested version. Returns an action if that
  /// needs a webhook call or the call has failed.
  private func filterByCustomFields(
    _ deletion: inout CollectionDeletion, _ exchange: inout RequestState
  ) throws(APIStatus) -> HandlerAction? {
    guard let custom = target.served.custom, !deletion.unfiltered.isEmpty else { return nil }
    let options = try ListOptions(exchange.info.target, of: target.served, isWatch: false)
    while !deletion.unfiltered.isEmpty {
      let batch = deletion.unfiltered.prefix(ConversionWebhookCall.objectsMax)
      var states = batch.compactMap(ObjectAtRevision.init)
      let indexes = states.indices.filter { states[$0].needsWebhook(for: custom) }
      if !indexes.isEmpty {
        let toConvert = indexes.map { states[$0] }
        let seed = exchange.id.number &+ UInt64(deletion.unfiltered.count)
        let conversion =
          if let known = deletion.conversion.take() { known } else {
            try ConversionWebhookCall(toConvert, to: custom, in: serving.view, seed: seed)
          }
        guard let shellResponse = exchange.shellResponse(to: conversion.shellRequest) else {
          deletion.conversion = conversion
          return .callShell(conversion.shellRequest)
        }
        do throws(APIStatus) {
          for (position, state) in zip(
            indexes, try conversion.convertedObjectsAtRevision(toConvert, in: shellResponse))
          {
            states[position] = state
          }
        } catch {
          return .respond(error.response)
        }
      }
      deletion.objects += zip(batch, states).filter {
        options.selector.fields.matchesCustomFields($1)
      }.map(\.0)
      deletion.unfiltered = deletion.unfiltered.dropFirst(batch.count)
    }
    return nil
  }

  private static func listObject(_ states: [ObjectAtRevision], _ kind: Kind, at revision: Int64)
    -> JSONObject
  {
    JSONObject([
      .init(name: "kind", value: .string(kind.listName)),
      .init(name: "apiVersion", value: .string(kind.apiVersion)),
      .init(name: "metadata", value: ["resourceVersion": .string(String(revision))]),
      .init(name: "items", value: .array(states.map { .object($0.json(as: kind)) })),
    ])
  }
}
