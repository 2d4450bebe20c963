import Base
import EtcdAPI
import HTTP
import Objects
import ReconcilerKit
import Schemas

/// The progress of a list that is read from the store at an old revision, page by page.
struct ListProgress: Sendable {
  var found: [ObjectAtRevision] = []
  /// The first key of the next page.
  var from: Bytes
}

/// Serves lists from the cache, or from the store for an older revision.
extension ReadHandler {
  static func handleList(
    _ scope: ListWatchScope, _ options: ListOptions, _ exchange: inout RequestState,
    _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    let verdict = try listWithoutConversion(scope, options, &exchange, serving)
    guard let custom = scope.kind.custom, custom.definition.webhook != nil,
      case .list(let stream) = verdict
    else { return verdict }
    return try respondAfterConversion(stream.objectsAtRevision, to: custom, &exchange, serving) {
      states in
      .list(stream.replacingItems(states.filter(scope.selector.fields.matchesCustomFields)))
    }
  }

  private static func listWithoutConversion(
    _ scope: ListWatchScope, _ options: ListOptions, _ exchange: inout RequestState,
    _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    let representation = try ResponseFormat(exchange, of: .list)
    let list = ListParameters(
      scope: scope, representation: representation, limit: max(0, options.limit))
    if let selection = exchange.listScan.take() { return list.scanNextBatch(selection, serving) }
    if !options.continueText.isEmpty {
      return try continueList(list, options, &exchange, serving)
    }
    switch options.revision {
    case .latest:
      guard exchange.isFresh else { return .refresh }
      return list.listFromCache(serving, after: nil)
    case .any:
      guard serving.isReady else { return .refresh }
      // kube-apiserver ignores the limit for resourceVersion 0.
      return list.unlimited.listFromCache(serving, after: nil)
    case .at(let revision):
      if let verdict = try waitForRevision(revision, exchange, serving) { return verdict }
      let isExact = options.match == .exact || options.match == nil && options.limit > 0
      guard isExact, revision != serving.revision else {
        return list.listFromCache(serving, after: nil)
      }
      return try list.listFromStore(revision, after: nil, &exchange, serving)
    }
  }

  private static func continueList(
    _ list: ListParameters, _ options: ListOptions, _ exchange: inout RequestState,
    _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    if case .at = options.revision {
      throw .badRequest("specifying resource version is not allowed when using continue")
    }
    guard let token = ContinueToken(options.continueText) else {
      let detail = ContinueToken.syntaxError(in: options.continueText).map { ": \($0)" } ?? ""
      throw .badRequest("invalid continue token: continue key is not valid\(detail)")
    }
    guard let revision = token.revision else {
      guard exchange.isFresh else { return .refresh }
      return list.listFromCache(serving, after: token.last)
    }
    return try list.listFromStore(revision, after: token.last, &exchange, serving)
  }
}

/// The scope, format and limit of a list request.
struct ListParameters: Sendable {
  let scope: ListWatchScope
  let representation: ResponseFormat
  /// 0 means no limit.
  var limit: Int64

  private static let pageKeysMax: Int64 = 500

  var unlimited: ListParameters {
    var all = self
    all.limit = 0
    return all
  }

  fileprivate func listFromCache(_ serving: ServerContext, after last: String?) -> HandlerAction {
    let candidates = scope.candidates(in: serving.view, serving.labels, after: last)
    var metadata = ListMetadata(revision: serving.revision)
    if scope.selector.isEverything {
      guard limit > 0, candidates.count > limit else {
        return streamItems(.objects(candidates), metadata, serving)
      }
      let page = candidates.prefix(Int(limit))
      metadata.remainingItemCount = Int64(candidates.count - page.count)
      metadata.continueToken = continueToken(serving.revision, last: page.last?.objectKey)
      return streamItems(.objects(page), metadata, serving)
    }
    return scanNextBatch(
      IncrementalListScan(scope, among: candidates, at: serving.revision, limit: limit), serving)
  }

  fileprivate func scanNextBatch(
    _ selection: consuming IncrementalListScan, _ serving: ServerContext
  )
    -> HandlerAction
  {
    selection.scanNextBatch()
    guard selection.isDone else { return .select(selection) }
    var metadata = ListMetadata(revision: selection.revision)
    if selection.hasMore {
      metadata.continueToken = continueToken(
        selection.revision, last: selection.found.last?.objectKey)
    }
    return streamItems(.objects(selection.found[...]), metadata, serving)
  }

  /// Serves the list from the store at a revision, reading as many pages as needed.
  fileprivate func listFromStore(
    _ revision: Int64, after last: String?, _ exchange: inout RequestState, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    var progress =
      exchange.list ?? ListProgress(from: last.map(startKey(after:)) ?? Bytes(scope.prefix))
    switch exchange.lastResult {
    case .range(let page):
      exchange.lastResult = nil
      let verdict = try addPage(page, at: revision, &progress, serving)
      if EarlierSecretAccess.isDenied(for: scope, exchange.user, serving),
        progress.found.contains(where: { serving.view[$0.key]?.modRevision != $0.revision })
      {
        let status = last.map { APIStatus.expiredContinue(ContinueToken(revision: nil, last: $0)) }
        return .respond((status ?? EarlierSecretAccess.expired(revision)).response)
      }
      if let verdict { return verdict }
    case .compacted:
      // Respond directly, because a retry with a newer cache cannot undo a compaction.
      let status = last.map { APIStatus.expiredContinue(ContinueToken(revision: nil, last: $0)) }
      return .respond((status ?? .expiredList).response)
    case .shell, .committed, .storeFailed, nil: break
    }
    exchange.list = progress
    var request = RangeRequest(prefix: Bytes(scope.prefix))
    request.key = progress.from
    request.revision = revision
    request.limit = Self.pageKeysMax
    if limit > 0, scope.selector.isEverything {
      request.limit = min(request.limit, limit - Int64(progress.found.count))
    }
    return .read(request)
  }

  /// Returns nil if another page is needed.
  private func addPage(
    _ page: RangeResponse, at revision: Int64, _ progress: inout ListProgress,
    _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction? {
    var metadata = ListMetadata(revision: revision)
    for (offset, value) in page.kvs.enumerated() {
      progress.from = Bytes(value.key.array + [0])
      guard case .object(let key)? = StoreKey(value.key) else { continue }
      guard let state = try ReadHandler.decodeObject(value, key, serving.view) else { continue }
      if !scope.selector.isEverything {
        guard let object = state.object, scope.selector.matches(object) else { continue }
      }
      progress.found.append(state)
      let isLast = offset == page.kvs.count - 1 && !page.more
      guard limit > 0, progress.found.count == limit, !isLast else { continue }
      metadata.continueToken = continueToken(revision, last: key)
      if scope.selector.isEverything {
        metadata.remainingItemCount = page.count - Int64(offset) - 1
      }
      return streamItems(.states(progress.found[...]), metadata, serving)
    }
    guard !page.more || page.kvs.isEmpty else { return nil }
    return streamItems(.states(progress.found[...]), metadata, serving)
  }

  private func startKey(after last: String) -> Bytes {
    Bytes((scope.prefix + last).utf8 + [0])
  }

  private func continueToken(_ revision: Int64, last: ObjectKey?) -> String? {
    guard let last else { return nil }
    let isWithinNamespace = scope.namespace != nil || last.namespace.isEmpty
    return ContinueToken(
      revision: revision, last: isWithinNamespace ? last.name : "\(last.namespace)/\(last.name)"
    ).text
  }

  private func streamItems(
    _ items: ListResponseItems, _ metadata: ListMetadata, _ serving: ServerContext
  ) -> HandlerAction {
    let completed = HeartbeatLease.withRenewTime(
      items, of: scope.kind, in: serving.view, now: serving.now)
    return .list(ListStream(self, completed, metadata, now: serving.now))
  }
}
