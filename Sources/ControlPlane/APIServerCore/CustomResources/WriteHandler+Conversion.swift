import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Schemas

/// A custom object is modified in the version in the request path, whatever its storage version.
///
///     stored --conversion--> served --admission, validation--> served --conversion--> stored
extension WriteHandler {
  /// Performs a generic write, and calls the webhook to convert the result to the storage version.
  static func handleCustomWrite(
    _ custom: CustomKindVersion, _ exchange: inout RequestState, _ serving: ServerContext,
    _ context: inout PlanContext
  ) throws(APIStatus) -> HandlerAction {
    if case (var commit, let key, let conversion)? = exchange.custom?.storing.take(),
      let shellResponse = exchange.shellResponse(to: conversion.shellRequest)
    {
      do throws(APIStatus) {
        let converted = try conversion.convertedObjects(in: shellResponse)[0]
        commit.transaction.replaceStoredValue(
          JSONValue.object(custom.normalizedFromStorage(converted)).sorted.object ?? converted,
          at: key)
      } catch {
        return .respond(error.response)
      }
      do throws(WriteRejection) {
        let changesSpec = exchange.info.resource?.subresource.isEmpty == true
        try TransactionValidator.validateWrites(
          commit.transaction, in: serving.view, changesSpec: changesSpec)
      } catch {
        return .respond(APIStatus(error).response)
      }
      exchange.warnings = exchange.custom?.warnings ?? []
      return .commit(commit)
    }
    let verdict = try handleRequest(&exchange, serving, &context)
    guard custom.definition.webhook != nil, case .commit(let commit) = verdict,
      exchange.info.verb != .deletecollection,
      let written = commit.transaction.writtenObjects.first(where: \.key.kind.isCustom),
      written.json["apiVersion"]?.string != custom.storageAPIVersion,
      !commit.transaction.writes.contains(.delete(key: .object(written.key)))
    else { return verdict }
    let conversion = try ConversionWebhookCall(
      [written.json], to: custom.storageAPIVersion, by: custom.definition, in: serving.view,
      random: &context.random)
    let warnings = exchange.warnings
    exchange.updateCustomResourceState {
      ($0.storing, $0.warnings) = ((commit, written.key, conversion), warnings)
    }
    return .callShell(conversion.shellRequest)
  }
}

extension WriteRequest {
  /// Converts `current` to the version in the request path. Returns an action if that needs a
  /// webhook call or the call has failed.
  mutating func convertStoredObject(_ exchange: inout RequestState) throws(APIStatus)
    -> HandlerAction?
  {
    guard let custom = target.kind.custom, !target.name.isEmpty, let stored = current else {
      return nil
    }
    guard custom.needsWebhook(from: stored.json["apiVersion"]?.string) else {
      convertedCurrent = stored.withKindAndContent(as: target.kind, custom.servedForm(stored.json))
      return nil
    }
    if var known = exchange.custom?.current, known.revision == stored.modRevision {
      if let shellResponse = exchange.shellResponse(to: known.conversion.shellRequest) {
        do throws(APIStatus) {
          known.json = custom.convertedToThisVersion(
            try known.conversion.convertedObjects(in: shellResponse)[0])
        } catch {
          return .respond(error.response)
        }
        exchange.custom?.current = known
      }
      convertedCurrent = known.json.map { stored.withKindAndContent(as: target.kind, $0) }
      if convertedCurrent != nil { return nil }
    }
    let conversion = try ConversionWebhookCall(
      [custom.normalizedFromStorage(stored.json)], to: custom.apiVersion, by: custom.definition,
      in: serving.view, random: &context.random)
    exchange.updateCustomResourceState { $0.current = (stored.modRevision, conversion, nil) }
    return .callShell(conversion.shellRequest)
  }
}
