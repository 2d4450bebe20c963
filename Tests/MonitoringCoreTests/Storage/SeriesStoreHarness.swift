import Base
import MonitoringCore
import PromQL

/// An in-memory directory. As on a real disk, a write that exceeds the capacity stores the part
/// that fits.
final class MemoryDisk: Disk {
  var files: [FilePath: [UInt8]] = [:]
  var capacity = Int.max
  /// Called after every operation with the files as a crash at that point would leave them.
  var onChange: ([FilePath: [UInt8]]) -> Void = { _ in }

  var usedBytes: Int { files.values.reduce(0) { $0 + $1.count } }

  func submit(_ operations: [DiskOperation], token: DiskRequestID) {
    preconditionFailure("the rig performs all operations at once")
  }

  func list(_ directory: FilePath?) -> [String] { files.keys.map(\.text).sorted() }
  func size(_ file: FilePath) -> UInt64 { UInt64(files[file]?.count ?? 0) }

  func read(_ file: FilePath, offset: UInt64, count: Int) -> Bytes {
    Bytes(files[file] ?? []).dropFirst(Int(offset)).prefix(count)
  }

  func perform(_ operations: [DiskOperation]) throws(DiskError) {
    for operation in operations {
      switch operation {
      case .create(let path, _): files[path] = []
      case .rename(let source, let target): files[target] = files.removeValue(forKey: source)
      case .remove(let path): files[path] = nil
      case .sync, .syncDirectory, .makeDirectory: continue
      case .write(let path, let offset, let bytes):
        files[path]?.removeSubrange(Int(offset)...)
        let capacityLeft = max(0, capacity - usedBytes)
        files[path]? += bytes.prefix(capacityLeft).array
        guard capacityLeft >= bytes.count else { throw .noSpace(path) }
      }
      onChange(files)
    }
  }
}

/// A sample that is compared by bit pattern, so that NaNs and the sign of zero are significant.
struct BitExactSample: Equatable {
  let time: Int64
  let bits: UInt64

  init(_ sample: Sample) {
    (time, bits) = (sample.time, sample.value.bitPattern)
  }
}

/// A series store on an in-memory disk, with a reference list of all appended samples.
final class SeriesStoreHarness {
  let disk = MemoryDisk()
  var store: SeriesStore
  var now: Int64 = 1_800_000_000_000
  private var instant = Instant(nanoseconds: 0)
  private(set) var appended: [Labels: [BitExactSample]] = [:]
  private(set) var logMessages: [LogMessage]

  init(
    files: [FilePath: [UInt8]] = [:],
    limits configure: (inout SeriesStorageLimits) -> Void = { _ in }
  )
    throws
  {
    var limits = SeriesStorageLimits()
    configure(&limits)
    disk.files = files
    let found = try StorageRecovery(reading: disk)
    (store, logMessages) = (SeriesStore(found, limits: limits), found.notes)
    step(.tick)
  }

  var snapshot: StorageSnapshot {
    store.snapshot { [files = disk.files] path, range in Bytes(files[path] ?? [])[range] }
  }

  @discardableResult
  func append(_ value: Double, to labels: Labels) -> SeriesWriter.AppendResult {
    var series = SeriesHandle(labels)
    let sample = Sample(time: now, value: value)
    let outcome = store.writer.append(sample, to: &series)
    if outcome == .stored { appended[labels, default: []].append(BitExactSample(sample)) }
    return outcome
  }

  func advance(seconds: Int64) {
    now += seconds * 1000
    instant = instant + .seconds(seconds)
    step(.tick)
  }

  /// Appends a sample to each of three series `count` times, advancing the clock after each round.
  func scrape(times count: Int, every seconds: Int64) {
    for round in 0..<count {
      for name in ["a", "b", "c"] { append(Double(round * round) / 10, to: ["__name__": name]) }
      advance(seconds: seconds)
    }
  }

  private func step(_ event: SeriesStore.Event) {
    var effects: [SeriesStore.Effect] = []
    let moment = ClockReading(instant: instant, wall: WallTime(milliseconds: now))
    store.step([event], at: moment, into: &effects)
    for effect in effects {
      switch effect {
      case .encode(let head): step(.encoded(head.encoded()))
      case .log(let note): logMessages.append(note)
      case .wake: break
      case .perform(let operations):
        do {
          try disk.perform(operations)
          step(.performed(nil))
        } catch {
          step(.performed(error))
        }
      }
    }
  }
}

extension StorageSnapshot {
  func points(_ matchers: [LabelMatcher] = [], in times: ClosedRange<Int64> = .min ... .max) throws
    -> [Labels: [BitExactSample]]
  {
    var found: [Labels: [BitExactSample]] = [:]
    try forEachSeries(matching: matchers, in: times) { found[$0] = $1.map(BitExactSample.init) }
    return found
  }
}
