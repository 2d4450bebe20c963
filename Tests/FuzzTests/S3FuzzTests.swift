import Base
import ClusterCore
import Testing

@Suite struct `Damaged S3 responses` {
  @Test(arguments: fuzzSeeds)
  func `a damaged S3 listing is rejected or has only valid objects`(seed: UInt64) {
    let object =
      "<Contents><Key>a&amp;&#x1F600;&#55296;</Key><Size>7</Size>"
      + "<LastModified>2026-01-31T12:00:00.250Z</LastModified></Contents>"
    let listing = "<ListBucketResult><IsTruncated>false</IsTruncated>\(object)\(object)"
    #expect(S3Listing(Bytes(listing))?.objects.count == 2)
    var mutation = Mutation(seed: seed)
    for _ in 0..<50 {
      let page = S3Listing(Bytes(mutation.damage(Array(listing.utf8))))
      #expect(page?.objects.allSatisfy { $0.sizeBytes >= 0 } != false)
    }
  }
}
