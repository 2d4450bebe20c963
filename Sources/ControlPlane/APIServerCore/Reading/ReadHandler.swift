import Base
import EtcdAPI
import HTTP
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Schemas

/// Handles get, list and watch requests.
enum ReadHandler {
  /// How long to wait for a revision that the store does not have yet.
  static let futureRevisionTimeout = Duration.seconds(3)

  static func handleRequest(
    _ exchange: inout RequestState, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    guard let requested = exchange.info.resource, let resource = requested.resource,
      let storedKind = resource.storedKind
    else { throw .noSuchPath }
    let kind = resource.kind
    guard requested.namespace.isEmpty || kind.isNamespaced else { throw .noSuchPath }
    switch exchange.info.verb {
    case .get:
      guard kind.isNamespaced != requested.namespace.isEmpty else { throw .noSuchPath }
      let key = ObjectKey(storedKind, namespace: requested.namespace, name: requested.name)
      return try handleGet(key, as: kind, &exchange, serving)
    case .list, .watch:
      let isWatch = exchange.info.verb == .watch
      var options = try ListOptions(exchange.info.target, of: kind, isWatch: isWatch)
      if requested.isWatchPath {
        guard exchange.request.method == "GET" else { throw .methodNotAllowed }
        if !requested.name.isEmpty {
          guard requested.subresource.isEmpty, kind.isNamespaced != requested.namespace.isEmpty
          else {
            throw .noSuchPath
          }
          options.selector.fields = try options.selector.fields.restrictedToName(requested.name)
        }
      }
      let scope = ListWatchScope(
        kind, namespace: requested.namespace.isEmpty ? nil : requested.namespace, options.selector)
      return isWatch
        ? try handleWatch(scope, options, &exchange, serving)
        : try handleList(scope, options, &exchange, serving)
    case .create, .update, .patch, .delete, .deletecollection, .post, .put, .head, .options:
      throw .noSuchPath
    }
  }

  // MARK: - One object

  static func handleGet(
    _ key: ObjectKey, as version: Kind, _ exchange: inout RequestState, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    let aspect = try requestedObjectPart(exchange.info)
    let representation =
      if let known = exchange.representation { known } else {
        try ResponseFormat(exchange, of: .object)
      }
    exchange.representation = representation
    let state: ObjectAtRevision?
    switch try RequestedRevision(exchange.info.target["resourceVersion"] ?? "", isWatch: false) {
    case .latest:
      if case .range(let response)? = exchange.lastResult {
        state = try response.kvs.first.flatMap { value throws(APIStatus) in
          try self.decodeObject(value, key, serving.view)
        }
      } else if serving.isReady, exchange.storeRevision == nil {
        // One store read gives all concurrent requests the revision that the cache must reach.
        exchange.waitsBriefly = true
        return .refresh
      } else if serving.isReady, let needed = exchange.storeRevision, serving.revision >= needed {
        state = serving.view[key].flatMap(ObjectAtRevision.init)
      } else {
        // The cache is behind, so read the object from the store.
        return .read(RangeRequest(key: StoreKey.object(key).bytes))
      }
    case .any:
      guard serving.isReady else { return .refresh }
      state = serving.view[key].flatMap(ObjectAtRevision.init)
      if state == nil { throw APIStatus(.notFound(key.kind, name: key.name)) }
    case .at(let revision):
      if let verdict = try waitForRevision(revision, exchange, serving) { return verdict }
      state = serving.view[key].flatMap(ObjectAtRevision.init)
      if state == nil { throw APIStatus(.notFound(key.kind, name: key.name)) }
    }
    guard let state else {
      // The store itself reported the object as missing, so a retry with a newer cache is
      // pointless.
      return .respond(APIStatus(.notFound(key.kind, name: key.name)).response)
    }
    let (kind, now) = (aspect == .scale ? Scale.kind : version, serving.now)
    guard let custom = version.custom else {
      let shown = responseObject(state, as: aspect, serving)
      return .respond(representation.response(.ok, shown, as: kind, now: now))
    }
    guard aspect == .scale || custom.definition.webhook != nil else {
      return .respond(representation.response(.ok, state, as: version, now: now))
    }
    return try respondAfterConversion([state], to: custom, &exchange, serving) {
      states throws(APIStatus) in
      let state =
        aspect == .scale ? try Scale.scaleObject(of: states[0], custom, version) : states[0]
      return .respond(representation.response(.ok, state, as: kind, now: now))
    }
  }

  /// Returns what the path addresses: the object itself or a readable subresource.
  private static func requestedObjectPart(_ info: RequestInfo) throws(APIStatus) -> ObjectPart {
    guard let name = info.resource?.subresource, !name.isEmpty else { return .mainResource }
    guard let verbs = ServedSubresources.verbs(of: name, below: info),
      let aspect = ObjectPart(rawValue: name)
    else { throw .noSuchPath }
    guard verbs.contains("get") else { throw .methodNotAllowed }
    return aspect
  }

  private static func responseObject(
    _ state: ObjectAtRevision, as aspect: ObjectPart, _ serving: ServerContext
  ) -> ObjectAtRevision {
    switch aspect {
    case .mainResource:
      return HeartbeatLease.withRenewTime(state, in: serving.view, now: serving.now)
    case .status, .finalize, .ephemeralContainers, .resize, .approval: return state
    case .scale:
      guard let object = state.object else { return state }
      let scale = Scale.fromObject(object.json, state.key.kind)
      return ObjectAtRevision(state.key, scale.bytes, revision: state.revision)
    }
  }

  /// Decodes a stored value, unless the cache already has it. Throws 500 if it is unreadable.
  static func decodeObject(
    _ value: KeyValue, _ key: ObjectKey, _ view: ClusterView
  ) throws(APIStatus) -> ObjectAtRevision? {
    if let known = view[key], known.modRevision == value.modRevision {
      return ObjectAtRevision(known)
    }
    do throws(UndecodableObjectError) {
      return ObjectAtRevision(try StoredObject(decoding: value, keepsText: true))
    } catch {
      throw .unreadable([UnreadableKey(value, error)])
    }
  }

  /// Returns nil once the cache has reached the revision. Waits for a limited time for a revision
  /// that the store does not have.
  static func waitForRevision(
    _ revision: Int64, _ exchange: RequestState, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction? {
    if serving.isReady, serving.revision >= revision { return nil }
    guard exchange.isFresh else { return .refresh }
    let until = exchange.arrived.instant + futureRevisionTimeout
    guard serving.instant < until else {
      throw .tooLargeRevision(revision, current: serving.revision)
    }
    return .waitUntil(revision: revision, until: until)
  }
}

extension APIStatus {
  fileprivate static func tooLargeRevision(_ revision: Int64, current: Int64) -> APIStatus {
    let text = "Too large resource version"
    var status = APIStatus.timeout("\(text): \(revision), current: \(current)")
    status.details?.causes = [
      Cause(reason: "ResourceVersionTooLarge", message: text, field: "")
    ]
    status.details?.retryAfterSeconds = 1
    return status
  }

  /// The error for a page whose revision was compacted. `token` continues the list from the current
  /// state.
  static func expiredContinue(_ token: ContinueToken) -> APIStatus {
    var status = APIStatus(
      410, "Expired",
      "The provided continue parameter is too old to display a consistent list result. You can "
        + "start a new list without the continue parameter, or use the continue token in this "
        + "response to retrieve the remainder of the results. Continuing with the provided token "
        + "results in an inconsistent list - objects that were created, modified, or deleted "
        + "between the time the first chunk was returned and now may show up in the list.")
    status.continueToken = token.text
    return status
  }

  static let expiredList = APIStatus(
    410, "Expired", "The resourceVersion for the provided list is too old.")
}
