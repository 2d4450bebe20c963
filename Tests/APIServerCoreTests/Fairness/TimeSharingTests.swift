import Testing

@testable import APIServerCore

@Suite struct `Fair scheduling of work between priority levels` {
  /// Runs iterations in which each request has unlimited work. Returns the request that got each
  /// slice.
  private func runIterations(
    _ count: Int, _ claims: [FairWorkScheduler.FlowIdentity], _ sharing: inout FairWorkScheduler
  ) -> [Int] {
    (0..<count).compactMap { _ in
      sharing.beginIteration()
      guard let id = sharing.nextRequest() else { return nil }
      sharing.enqueue(id, claims[Int(id.number)])
      sharing.chargeCost(FairWorkScheduler.timeSliceCost, to: claims[Int(id.number)])
      #expect(sharing.nextRequest() == nil)
      return Int(id.number)
    }
  }

  private func sharing(_ claims: some Sequence<FairWorkScheduler.FlowIdentity>) -> FairWorkScheduler
  {
    var sharing = FairWorkScheduler()
    for (number, claim) in claims.enumerated() { sharing.enqueue(RequestID(UInt64(number)), claim) }
    return sharing
  }

  @Test
  func `priority levels get turns in proportion to their shares, regardless of request count`() {
    let many = FairWorkScheduler.FlowIdentity(level: "many", weight: 10, flow: 0)
    let claims = [.init(level: "one", weight: 30, flow: 0)] + Array(repeating: many, count: 99)
    var sharing = sharing(claims)
    #expect((299...301).contains(runIterations(400, claims, &sharing).count { $0 == 0 }))
  }

  @Test func `flows in a level and requests in a flow are served round-robin`() {
    let claims = [1, 1, 1, 2].map {
      FairWorkScheduler.FlowIdentity(level: "l", weight: 1, flow: $0)
    }
    var sharing = sharing(claims)
    #expect(runIterations(8, claims, &sharing) == [0, 3, 1, 3, 2, 3, 0, 3])
  }

  @Test func `a level that was idle is served next but gets no credit for its idle time`() {
    let claims = ["busy", "idle"].map {
      FairWorkScheduler.FlowIdentity(level: $0, weight: 10, flow: 0)
    }
    var sharing = sharing(claims.prefix(1))
    _ = runIterations(1000, claims, &sharing)
    sharing.enqueue(RequestID(1), claims[1])
    let served = runIterations(100, claims, &sharing)
    #expect(served.first == 1 && (49...51).contains(served.count { $0 == 1 }))
  }
}
