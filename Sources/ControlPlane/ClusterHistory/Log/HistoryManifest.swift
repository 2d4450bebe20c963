import Base
import JSON
import Objects

/// The file that says which bytes of which segments are the history. Replacing it is the commit.
///
/// It has two lines: a JSON object, and that line's CRC32C in decimal.
struct HistoryManifest: Equatable, Sendable {
  struct Segment: Equatable, Sendable {
    let number: UInt32
    var length = 0

    static let suffix = ".changes"
    static func path(_ number: UInt32) -> FilePath { FilePath("\(number)\(suffix)") }
  }

  /// Identifies the key that encrypts the records.
  var keyName: String
  /// Every change up to this revision is either recorded or in a gap. A new store has revision 1.
  var revision: Int64 = 1
  /// A time at which the store had no later change.
  var time = WallTime(milliseconds: 0)
  /// In ascending order, without overlaps.
  var gaps: [HistoryGap] = []
  var segments: [Segment] = []

  static let path: FilePath = "manifest"
  private static let format: JSONValue = "keelson.history/1"

  var bytesUsed: Int { segments.reduce(0) { $0 + $1.length } }

  var encoded: Bytes {
    let json: JSONValue = [
      "format": Self.format, "key": .string(keyName), "revision": .number(revision),
      "time": .number(time.milliseconds), "gaps": .array(gaps.map(\.json)),
      "segments": .array(segments.map { [.number(Int64($0.number)), .number(Int64($0.length))] }),
    ]
    let line = json.text()
    return Bytes("\(line)\n\(CRC32C.checksum(Bytes(line)))\n")
  }

  /// Returns nil for a file that is corrupted or has another format.
  static func decoded(_ bytes: Bytes) -> HistoryManifest? {
    let line = bytes.prefix(bytes.firstOffset { $0 == UInt8(ascii: "\n") } ?? 0)
    guard bytes.dropFirst(line.count) == Bytes("\n\(CRC32C.checksum(line))\n"),
      let json = try? JSONValue(parsing: line), json["format"] == format,
      let key = json["key"]?.string, let revision = json["revision"]?.int64,
      let time = json["time"]?.int64, let gaps = HistoryGap.list(json["gaps"])
    else { return nil }
    let segments = (json["segments"]?.array ?? []).map {
      Segment(
        number: UInt32(clamping: $0[0]?.int64 ?? 0),
        length: Int(UInt32(clamping: $0[1]?.int64 ?? 0)))
    }
    return HistoryManifest(
      keyName: key, revision: revision, time: WallTime(milliseconds: time), gaps: gaps,
      segments: segments)
  }
}
