import Base
import JSON
import Objects
import Schemas

/// A get or a list that has its objects, and waits until a webhook has converted them.
struct PendingRead: Sendable {
  let custom: CustomKindVersion
  var objectsAtRevision: [ObjectAtRevision]
  /// Builds the response from the converted objects.
  let finish: @Sendable ([ObjectAtRevision]) throws(APIStatus) -> HandlerAction
  /// The objects before this index are already in the requested version or are being converted.
  var next = 0
  /// The call in flight, and the indexes of the objects that it converts.
  var inFlight: (places: [Int], conversion: ConversionWebhookCall)?
}

extension ReadHandler {
  /// Responds with `finish` once every object is converted to the version of `custom`.
  static func respondAfterConversion(
    _ states: [ObjectAtRevision], to custom: CustomKindVersion, _ exchange: inout RequestState,
    _ serving: ServerContext,
    finish: @escaping @Sendable ([ObjectAtRevision]) throws(APIStatus) -> HandlerAction
  ) throws(APIStatus) -> HandlerAction {
    try convertNextBatch(
      PendingRead(custom: custom, objectsAtRevision: states, finish: finish), &exchange, serving)
  }

  /// Continues a read with the webhook's response. Returns nil if the read is not waiting for one.
  static func resumeConversion(_ exchange: inout RequestState, _ serving: ServerContext)
    throws(APIStatus) -> HandlerAction?
  {
    guard var read = exchange.custom?.reading.take(), let (indexes, conversion) = read.inFlight,
      let shellResponse = exchange.shellResponse(to: conversion.shellRequest)
    else { return nil }
    do throws(APIStatus) {
      let converted = try conversion.convertedObjectsAtRevision(
        indexes.map { read.objectsAtRevision[$0] }, in: shellResponse)
      for (position, state) in zip(indexes, converted) { read.objectsAtRevision[position] = state }
    } catch {
      // Respond instead of throwing, because a thrown error would cause a retry with a newer cache.
      return .respond(error.response)
    }
    return try convertNextBatch(read, &exchange, serving)
  }

  private static func convertNextBatch(
    _ read: consuming PendingRead, _ exchange: inout RequestState, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    var indexes: [Int] = []
    var bytes = 0
    while read.next < read.objectsAtRevision.count,
      indexes.count < ConversionWebhookCall.objectsMax,
      bytes < ConversionWebhookCall.bytesMax
    {
      if read.objectsAtRevision[read.next].needsWebhook(for: read.custom) {
        indexes.append(read.next)
        bytes += read.objectsAtRevision[read.next].value.count
      }
      read.next += 1
    }
    guard !indexes.isEmpty else { return try read.finish(read.objectsAtRevision) }
    let states = read.objectsAtRevision
    let conversion = try ConversionWebhookCall(
      indexes.map { states[$0] }, to: read.custom, in: serving.view,
      seed: exchange.id.number &+ UInt64(serving.instant.nanoseconds))
    read.inFlight = (indexes, conversion)
    let pending = read
    exchange.updateCustomResourceState { $0.reading = pending }
    return .callShell(conversion.shellRequest)
  }
}
