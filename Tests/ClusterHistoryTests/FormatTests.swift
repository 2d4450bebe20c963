import Base
import Testing

@testable import ClusterHistory

@Suite struct `The history's file formats` {
  let record = HistoryRecord(
    operation: .update, isObserved: true, revision: 300, time: WallTime(milliseconds: 5), key: "k",
    origin: "u", body: "body")

  var encoded: Bytes {
    var buffer = ByteBuffer()
    record.encode(into: &buffer)
    return buffer.take()
  }

  func damaged(_ bytes: Bytes) -> [Bytes] {
    (0..<bytes.count).map(bytes.prefix)
      + (0..<bytes.count * 8).map { bit in
        var copy = bytes.array
        copy[bit / 8] ^= 1 << (bit % 8)
        return Bytes(copy)
      }
  }

  @Test func `a record has the documented layout, and any damage is detected`() {
    #expect(Hex.encode(encoded.prefix(4)) == "0c000000")
    #expect(Hex.encode(encoded.dropFirst(8)) == "82ac0205016b0175626f6479")
    for bytes in [encoded] + damaged(encoded) {
      var reader = ByteReader(bytes)
      #expect(HistoryRecord.read(from: &reader) == (bytes == encoded ? record : nil))
    }
  }

  @Test func `the manifest has per-namespace gaps, and global gaps for older releases`()
    throws
  {
    func gap(_ cause: HistoryGap.Cause, _ after: Int64, _ through: Int64) -> HistoryGap {
      HistoryGap(
        cause: cause, after: after, through: through, start: WallTime(milliseconds: after),
        end: WallTime(milliseconds: through))
    }
    let common = [gap(.expired, 0, 10), gap(.missed, 20, 30), gap(.missed, 60, 70)]
    var written = HistoryManifest(keyName: "ab")
    written.setGaps(
      common: common, horizons: ["a": gap(.expired, 0, 50), "old": gap(.expired, 0, 5)])
    let manifest = try #require(HistoryManifest.decode(written.encoded))
    #expect(manifest.gaps == [gap(.expired, 0, 50), gap(.missed, 60, 70)])
    #expect(manifest.gaps(in: "a") == manifest.gaps)
    #expect(manifest.gaps(in: "b") == common && manifest.gaps(in: "old") == common)
  }

  @Test func `a manifest of format 1 is read, and any damage is detected`() {
    let line =
      #"{"format":"keelson.history/1","key":"ab","revision":9,"time":5,"gaps":[],"segments":[[3,20]]}"#
    let file = Bytes("\(line)\n\(CRC32C.checksum(Bytes(line)))\n")
    let expected = HistoryManifest(
      keyName: "ab", revision: 9, time: WallTime(milliseconds: 5),
      segments: [.init(number: 3, length: 20)])
    #expect(HistoryManifest.decode(file) == expected)
    #expect(damaged(file).compactMap(HistoryManifest.decode).isEmpty)
  }
}
