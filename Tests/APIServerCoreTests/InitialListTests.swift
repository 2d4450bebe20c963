import Base
import EtcdAPI
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Testing

@testable import APIServerCore

/// A starting API server lists all objects page by page. It decodes one page while the next
/// arrives, and serves requests once it has them all.
@Suite struct `Loading the watch cache at startup` {
  private var cache = WatchCache()
  private var random = PRNG(seed: 1)

  private static func map(_ number: Int, revision: Int64) -> KeyValue {
    KeyValue(
      key: Bytes("/registry/configmaps/default/m\(number)"), modRevision: revision,
      value: Bytes(#"{"metadata":{"name":"m\#(number)","namespace":"default"}}"#))
  }

  private mutating func deliverPage(
    _ maps: [KeyValue], at revision: Int64, more: Bool = false
  ) -> WatchCache.Action? {
    let page = RangeResponse(header: ResponseHeader(revision: revision), kvs: maps, more: more)
    return cache.handle(list: .range(page), now: Instant(nanoseconds: 0), random: &random)
  }

  private mutating func firstPage(_ maps: [KeyValue], at revision: Int64) throws
    -> UndecodedListPage
  {
    guard case .list(_, let page?) = deliverPage(maps, at: revision, more: true) else {
      throw NoPage()
    }
    return page
  }

  private mutating func lastPage(_ maps: [KeyValue], at revision: Int64) throws -> UndecodedListPage
  {
    guard case .decodeObjects(let page) = deliverPage(maps, at: revision) else { throw NoPage() }
    return page
  }

  private struct NoPage: Error {}

  private var names: [String] { cache.view.objects(.configMap).map(\.meta.name) }

  /// Two threads decode pages, and the later page may finish first.
  @Test(arguments: [false, true])
  mutating func `the list is complete once all of its pages are decoded`(isInOrder: Bool) throws {
    _ = cache.beginListing()
    let first = try firstPage([Self.map(1, revision: 4), Self.map(2, revision: 5)], at: 7)
    let last = try lastPage([Self.map(3, revision: 6)], at: 9)
    let pages = isInOrder ? [first, last] : [last, first]
    let early = cache.addPage(pages[0].decodeObjects())
    #expect(early == nil)
    // No request is served before then, because an object that forbids a write could be missing.
    #expect(!cache.isReady && cache.revision == 0 && names == [])
    let complete = cache.addPage(pages[1].decodeObjects())
    let update = try #require(complete)
    #expect(cache.isReady && names == ["m1", "m2", "m3"])
    // The list has the revision of its first page, and contains every object once.
    let watch = cache.startWatch(StoreWatchID(1))
    #expect(cache.revision == 7 && watch.startRevision == 8)
    #expect(update.isRelist && update.changes.map(\.revision) == [4, 5, 6])
  }

  @Test mutating func `the list of an empty store also completes`() throws {
    _ = cache.beginListing()
    let page = try lastPage([], at: 1)
    #expect(!cache.isReady)
    let update = cache.addPage(page.decodeObjects())
    #expect(update?.changes.isEmpty == true && cache.isReady)
  }

  /// Access rules are built from the changes, so these must include unchanged objects.
  @Test mutating func `a restarted list reports every object once`() throws {
    _ = cache.beginListing()
    let old = try firstPage([Self.map(1, revision: 4), Self.map(2, revision: 5)], at: 7)
    let restarted = cache.handle(
      list: .rejected(.compacted), now: Instant(nanoseconds: 0), random: &random)
    guard case .list(let request, nil) = restarted, request.revision == 0 else {
      Issue.record("a list whose revision is compacted restarts")
      return
    }
    let page = try lastPage([Self.map(2, revision: 5)], at: 9)
    // The old page was still being decoded.
    let early = cache.addPage(old.decodeObjects())
    #expect(early == nil)
    let complete = cache.addPage(page.decodeObjects())
    let update = try #require(complete)
    #expect(names == ["m2"])
    #expect(update.changes.map(\.new?.meta.name) == ["m2"])
  }
}
