import Base
import JSON
import Objects
import Schemas

/// A get or a list that has its objects, and waits until a webhook has converted them.
struct PendingRead: Sendable {
  let custom: CustomVersion
  var states: [ObjectState]
  /// It makes the answer of the converted states.
  let finish: @Sendable ([ObjectState]) throws(APIStatus) -> Verdict
  /// The states before this place are in the reader's version, or are being asked about.
  var next = 0
  /// The call under way is about the states at these places.
  var asked: (places: [Int], conversion: Conversion)?
}

extension Reading {
  /// Answers with `finish` once every state is in the version of `custom`.
  static func converting(
    _ states: [ObjectState], to custom: CustomVersion, _ exchange: inout Exchange,
    _ serving: Serving, finish: @escaping @Sendable ([ObjectState]) throws(APIStatus) -> Verdict
  ) throws(APIStatus) -> Verdict {
    try goOn(PendingRead(custom: custom, states: states, finish: finish), &exchange, serving)
  }

  /// Takes the webhook's answer; returns nil for a read that waits for none.
  static func resume(_ exchange: inout Exchange, _ serving: Serving) throws(APIStatus) -> Verdict? {
    guard var read = exchange.custom?.reading.take(), let (places, conversion) = read.asked,
      let answer = exchange.answer(to: conversion.question)
    else { return nil }
    do throws(APIStatus) {
      let converted = try conversion.states(places.map { read.states[$0] }, in: answer)
      for (place, state) in zip(places, converted) { read.states[place] = state }
    } catch {
      // Thrown, it would be tried again with a fresher view.
      return .respond(error.response)
    }
    return try goOn(read, &exchange, serving)
  }

  private static func goOn(
    _ read: consuming PendingRead, _ exchange: inout Exchange, _ serving: Serving
  ) throws(APIStatus) -> Verdict {
    var places: [Int] = []
    var bytes = 0
    while read.next < read.states.count, places.count < Conversion.objectsMax,
      bytes < Conversion.bytesMax
    {
      if read.states[read.next].needsWebhook(for: read.custom) {
        places.append(read.next)
        bytes += read.states[read.next].value.count
      }
      read.next += 1
    }
    guard !places.isEmpty else { return try read.finish(read.states) }
    let states = read.states
    let conversion = try Conversion(
      places.map { states[$0] }, to: read.custom, in: serving.view,
      seed: exchange.id.number &+ UInt64(serving.instant.nanoseconds))
    read.asked = (places, conversion)
    let pending = read
    exchange.withCustom { $0.reading = pending }
    return .ask(conversion.question)
  }
}
