import Base
import JSON
import Objects

/// The file that lists the valid bytes of each segment. Replacing it commits the history.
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
  var revision: Int64
  /// A time at which the store had no change after `revision`.
  var time: WallTime
  /// The union of all namespaces' gaps, in ascending order and without overlaps. Other API servers
  /// use only these gaps, not the per-namespace ones.
  var gaps: [HistoryGap]
  /// The first gap of each namespace whose changes have expired earlier than those of others. The
  /// name is empty for cluster-scoped objects.
  private(set) var horizons: [String: HistoryGap] = [:]
  /// The gaps that are common to all namespaces and lie within the first element of `gaps`. Used
  /// only while `horizons` is not empty.
  private var earlierGaps: [HistoryGap] = []
  var segments: [Segment]

  static let path: FilePath = "manifest"
  private static let format: JSONValue = "keelson.history/1"

  init(
    keyName: String, revision: Int64 = 1, time: WallTime = WallTime(milliseconds: 0),
    gaps: [HistoryGap] = [], segments: [Segment] = []
  ) {
    (self.keyName, self.revision, self.time) = (keyName, revision, time)
    (self.gaps, self.segments) = (gaps, segments)
  }

  /// The gaps that all namespaces have.
  var commonGaps: [HistoryGap] { horizons.isEmpty ? gaps : earlierGaps + gaps.dropFirst() }

  func gaps(in scope: String) -> [HistoryGap] {
    horizons[scope].map(commonGaps.prependingInitialGap) ?? commonGaps
  }

  mutating func setGaps(common: [HistoryGap], horizons own: [String: HistoryGap] = [:]) {
    let start = common.first { $0.after == 0 }?.through ?? 0
    horizons = own.filter { $0.value.through > start }
    let latest = horizons.values.max { ($0.through, $0.end) < ($1.through, $1.end) }
    gaps = latest.map(common.prependingInitialGap) ?? common
    earlierGaps = common.filter { $0.through <= latest?.through ?? 0 }
  }

  var bytesUsed: Int { segments.reduce(0) { $0 + $1.length } }

  var encoded: Bytes {
    var json: JSONValue = [
      "format": Self.format, "key": .string(keyName), "revision": .number(revision),
      "time": .number(time.milliseconds), "gaps": .array(gaps.map(\.json)),
      "segments": .array(segments.map { [.number(Int64($0.number)), .number(Int64($0.length))] }),
    ]
    if !horizons.isEmpty, var object = json.object {
      let sorted = horizons.sorted { $0.key < $1.key }
      object["namespaces"] = .strings(sorted.map(\.key))
      object["horizons"] = .array(sorted.map(\.value.json))
      object["earlierGaps"] = .array(earlierGaps.map(\.json))
      json = .object(object)
    }
    let line = json.text()
    return Bytes("\(line)\n\(CRC32C.checksum(Bytes(line)))\n")
  }

  /// Returns nil for a file that is corrupted or has another format.
  static func decode(_ bytes: Bytes) -> HistoryManifest? {
    let line = bytes.prefix(bytes.firstOffset { $0 == UInt8(ascii: "\n") } ?? 0)
    guard bytes.dropFirst(line.count) == Bytes("\n\(CRC32C.checksum(line))\n"),
      let json = try? JSONValue(parsing: line), json["format"] == format,
      let key = json["key"]?.string, let revision = json["revision"]?.int64,
      let time = json["time"]?.int64, let gaps = HistoryGap.decodeList(json["gaps"])
    else { return nil }
    let segments = (json["segments"]?.array ?? []).map {
      Segment(
        number: UInt32(clamping: $0[0]?.int64 ?? 0),
        length: Int(UInt32(clamping: $0[1]?.int64 ?? 0)))
    }
    var manifest = HistoryManifest(
      keyName: key, revision: revision, time: WallTime(milliseconds: time), gaps: gaps,
      segments: segments)
    manifest.earlierGaps = HistoryGap.decodeList(json["earlierGaps"]) ?? []
    let names = (json["namespaces"]?.array ?? []).compactMap(\.string)
    for (name, gap) in zip(names, HistoryGap.decodeList(json["horizons"]) ?? []) {
      manifest.horizons[name] = gap
    }
    return manifest
  }
}
