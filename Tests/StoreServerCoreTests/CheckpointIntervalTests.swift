import Testing

@testable import StoreServerCore

@Suite struct CheckpointIntervalTests {
  @Test(arguments: [(0, 2), (32, 2), (64, 4), (128, 8), (8192, 8)] as [(UInt64, UInt64)])
  func `the interval grows with the store up to a limit`(storeMiB: UInt64, intervalMiB: UInt64) {
    #expect(MemberLimits().checkpointInterval(forStoreBytes: storeMiB << 20) == intervalMiB << 20)
  }
}
