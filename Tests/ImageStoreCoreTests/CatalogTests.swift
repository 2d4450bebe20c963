import Base
import Testing

@testable import ImageStoreCore

@Suite struct `The image catalog` {
  private func image(_ number: UInt8, _ tag: String, secret: String? = nil) -> ImageCatalogEntry {
    ImageCatalogEntry(
      repository: "r.io/a", digest: digest(number + 100), tags: ["r.io/a:" + tag],
      manifest: digest(50), id: digest(number), layers: [digest(51)], diffIDs: [digest(52)],
      sizeBytes: 7, isImported: tag == "built", fingerprints: secret.map { [$0] } ?? [])
  }

  private func catalog(_ images: ImageCatalogEntry...) -> ImageCatalog {
    images.reduce(into: ImageCatalog()) { $0.add($1) }
  }

  @Test func `the catalog round-trips, and a newer format is rejected`() throws {
    let written = catalog(image(1, "built"), image(2, "x", secret: "s"))
    #expect(try ImageCatalog(written.encoded, file: "f") == written)
    #expect(
      errorMessage { try ImageCatalog(#"{"format":2,"images":[]}"#, file: "f") }.contains("newer"))
  }

  @Test func `a tag moves to a new image, and an unused image is removed with its last tag`() throws
  {
    var catalog = catalog(image(1, "x"), image(2, "y"), image(2, "x"))
    #expect(catalog.images.map(\.tags) == [[], ["r.io/a:x", "r.io/a:y"]])
    let holders = [digest(2): "/pod"]
    try catalog.removeTagOrImage("r.io/a:x", holders: holders)
    #expect(
      errorMessage { try catalog.removeTagOrImage("r.io/a:y", holders: holders) }.contains(
        "use by /pod"))
    try catalog.removeTagOrImage(digest(1).short, holders: holders)
    try catalog.removeTagOrImage("r.io/a:y", holders: [:])
    #expect(catalog.images.isEmpty)
  }

  @Test func `a private image requires a matching pull secret until it is pulled without one`() {
    var catalog = catalog(image(1, "x", secret: "a"), image(1, "x", secret: "b"))
    let pods = [["a"], ["c", "b"], ["c"], []]
    #expect(pods.map(catalog.images[0].allowsAccess) == [true, true, false, false])
    catalog.add(image(1, "x"))
    catalog.add(image(1, "x", secret: "a"))
    #expect(pods.map(catalog.images[0].allowsAccess) == [true, true, true, true])
  }

  @Test func `the longest-idle image is evicted first, and in-use, recent or imported ones never`()
  {
    var catalog = catalog(
      image(1, "held"), image(2, "fresh"), image(3, "old"), image(4, "older"), image(5, "built"),
      image(6, "built"))
    let seconds = [digest(2): 119, digest(3): 200, digest(4): 300, digest(5): 250, digest(6): 900]
    let gone = (0..<4).map { _ in
      catalog.evictLeastRecentlyUsed(idleTimes: seconds.mapValues { .seconds($0) })?.id
    }
    #expect(gone == [digest(4), digest(5), digest(3), nil])
  }

  @Test func `an image in use is kept even without a minimum idle time`() {
    var catalog = catalog(image(1, "held"), image(2, "new"))
    var policy = ImageGCPolicy()
    policy.idleTimeMin = .zero
    let gone = (0..<2).map { _ in
      catalog.evictLeastRecentlyUsed(idleTimes: [digest(2): .zero], policy: policy)?.id
    }
    #expect(gone == [digest(2), nil])
  }
}
