import Base
import Testing

@testable import PodHistory

@Suite struct `The retention of deleted pods` {
  private func file(in namespace: String, at seconds: Int64) throws -> DeletedPodFileName {
    try #require(DeletedPodFileName(of: pod(in: namespace, at: seconds)))
  }

  @Test func `a deleted pod is retained for exactly one day`() throws {
    var retention = DeletedPodRetention()
    let files = try [file(in: "a", at: 0), file(in: "a", at: 5)]
    for file in files { #expect(retention.addFile(file, bytes: 1).isEmpty) }
    #expect(retention.removeExpiredFiles(at: time(86_399)).isEmpty)
    #expect(retention.removeExpiredFiles(at: time(86_400)) == [files[0]])
    #expect(retention.removeExpiredFiles(at: time(86_405)) == [files[1]])
  }

  @Test(arguments: 1...5 as ClosedRange<UInt64>)
  func `the size limit is enforced by removing pods of the namespaces that use the most`(
    seed: UInt64
  )
    throws
  {
    let capacity = 100 * DeletedPodRetention.fileBytesMin
    var retention = DeletedPodRetention(bytesMax: capacity)
    var random = PRNG(seed: seed)
    var retained: [DeletedPodFileName: Int] = [:]
    for second in 0..<Int64(500) {
      let new = try file(in: second == 0 ? "quiet" : "busy-\(random.randomBelow(3))", at: second)
      let size = random.randomBelow(capacity / 10)
      retained[new] = size
      for old in retention.addFile(new, bytes: size) {
        #expect(old == retained.keys.filter { $0.namespace == old.namespace }.min())
        retained[old] = nil
      }
      #expect(retained.values.reduce(0, +) <= capacity)
    }
    #expect(retained.values.reduce(0, +) > capacity / 2)
    #expect(retained.keys.contains { $0.namespace == "quiet" })
  }

  @Test func `no file name is created for a pod whose namespace contains a path`() {
    #expect(DeletedPodFileName(of: pod(in: "../up")) == nil)
  }
}
