import Base
import EventLoop
import Testing

@Suite struct `Timeouts for slow readers` {
  private static let start = Instant(nanoseconds: 0)

  private static func progress(
    _ confirmed: UInt64, inFlight: Int = 0, waiting: Int = 0
  ) -> PeerProgressMonitor.SendProgress {
    PeerProgressMonitor.SendProgress(
      acknowledgedCount: confirmed, inFlightCount: inFlight, unsentCount: waiting)
  }

  /// 10 MB at 5 kB/s, with a window that opens every 13 s.
  @Test func `a slow reader is not timed out while it makes progress`() {
    var watch = PeerProgressMonitor(at: Self.start)
    for second in 1...2000 {
      let confirmed = UInt64(second / 13 * 65_536)
      let progress = Self.progress(confirmed, waiting: 10_000_000 - Int(confirmed))
      let mayRead = watch.isPeerReading(progress, at: Self.start + .seconds(second))
      #expect(mayRead, "second \(second)")
    }
  }

  @Test func `a peer that stays connected but stops reading is timed out after a minute`() {
    var watch = PeerProgressMonitor(at: Self.start)
    let stuck = Self.progress(70_000, waiting: 500_000)
    let end = (1...200).first { !watch.isPeerReading(stuck, at: Self.start + .seconds($0)) }
    // The first check sees the earlier progress.
    #expect(end == 61)
  }

  @Test func `a peer that leaves in-flight bytes unacknowledged is considered dead`() {
    var watch = PeerProgressMonitor(Self.progress(70_000), at: Self.start)
    let silent = Self.progress(70_000, inFlight: 1_448, waiting: 500_000)
    let end = (1...200).first { !watch.isPeerReading(silent, at: Self.start + .seconds($0)) }
    #expect(end == 20)
  }
}
