public import Base

// header ──file──▶ contents ──▶ header ──block of zeros──▶ finished
//    ├──sparse file in format 1.0──▶ sparseMap ──▶ contents
//    └──pax records, GNU long name──▶ extended ──▶ header

/// A streaming parser for tar archives in the ustar, pax and GNU formats. Input may be split
/// anywhere. File contents are not buffered.
public struct TarReader: Sendable {
  private var state = State.header
  private var buffer = ByteBuffer()
  /// The number of bytes to skip before the next header.
  private var padding = 0
  private var records: [Bytes: Bytes] = [:]
  private var recordBytes = 0
  private var sparseMap = SparseFileMap()
  /// The rest of the current sparse file, in reverse order.
  private var segments: [SparseFileMap.Segment] = []

  /// Each entry produces `begin`, any number of `contents` and `hole` events, and `end`.
  public enum Event: Hashable, Sendable {
    case begin(TarEntry)
    case contents(Bytes)
    /// A range of zeros in a sparse file.
    case hole(sizeBytes: Int64)
    case end
  }

  private enum State: Equatable {
    case header
    case extended(type: Unicode.Scalar, sizeBytes: Int)
    case sparseMap(sizeBytes: Int64, storedBytes: Int64)
    case contents(remainingBytes: Int64)
    case finished
  }

  private static let recordBytesMax = 1 << 20

  public init() {}

  public mutating func receive(_ bytes: Bytes, into events: inout [Event]) throws(ImageError) {
    var input = bytes
    while !input.isEmpty {
      switch state {
      case .header where padding > 0: padding -= Self.consume(padding, from: &input).count
      case .header:
        if let block = accumulateBytes(TarHeader.blockBytes, from: &input) {
          try parseHeader(block, &events)
        }
      case .extended(let type, let size):
        if let text = accumulateBytes(size, from: &input) {
          try parseExtendedHeader(text, type: type)
        }
      case .sparseMap(let size, let stored):
        guard let block = accumulateBytes(TarHeader.blockBytes, from: &input) else { break }
        let rest = stored - Int64(block.count)
        guard rest >= 0 else { throw SparseFileMap.invalid }
        state = .sparseMap(sizeBytes: size, storedBytes: rest)
        if try sparseMap.read(block: block) {
          try startSparseFile(size, storedBytes: rest, &events)
        }
      case .contents(let remaining):
        let part = Self.consume(Int(remaining), from: &input)
        events.append(.contents(part))
        startReadingContents(remaining - Int64(part.count), &events)
      case .finished: return
      }
    }
  }

  /// Throws if the input ends within an entry. Some writers omit the closing zeros.
  public func finish() throws(ImageError) {
    guard state == .finished || (state == .header && buffer.isEmpty && records.isEmpty) else {
      throw .malformedTar("it is truncated")
    }
  }

  private static func consume(_ count: Int, from input: inout Bytes) -> Bytes {
    let part = input.prefix(min(count, input.count))
    input = input.dropFirst(part.count)
    return part
  }

  private mutating func accumulateBytes(_ count: Int, from input: inout Bytes) -> Bytes? {
    buffer.write(Self.consume(count - buffer.count, from: &input))
    return buffer.count == count ? buffer.take() : nil
  }

  private mutating func parseHeader(_ block: Bytes, _ events: inout [Event]) throws(ImageError) {
    guard block.firstOffset(where: { $0 != 0 }) != nil else {
      state = .finished
      return
    }
    let header = try TarHeader(block.array)
    if "xgLK".unicodeScalars.contains(header.type) {
      let size: Int = try header.parseNonNegativeNumber(TarHeader.FieldRange.size)
      guard size <= Self.recordBytesMax - recordBytes else {
        throw .malformedTar(
          "the extended headers of a file are larger than \(Self.recordBytesMax >> 20) MiB")
      }
      recordBytes += size
      padding = TarHeader.paddingByteCount(after: Int64(size))
      state = .extended(type: header.type, sizeBytes: size)
      return
    }
    var entry = try header.parseEntry(with: records)
    let sparseSize = records["GNU.sparse.realsize"] ?? records["GNU.sparse.size"]
    let isMapInContents = records["GNU.sparse.major"] == "1"
    (records, recordBytes) = ([:], 0)
    let stored: Int64 = if case .file(let size) = entry.kind { size } else { 0 }
    padding = TarHeader.paddingByteCount(after: stored)
    guard case .file = entry.kind, let sparseSize else {
      sparseMap = SparseFileMap()
      events.append(.begin(entry))
      return startReadingContents(stored, &events)
    }
    let size = try SparseFileMap.parseDecimal(sparseSize.array)
    entry.kind = .file(sizeBytes: size)
    events.append(.begin(entry))
    state = .sparseMap(sizeBytes: size, storedBytes: stored)
    if !isMapInContents { try startSparseFile(size, storedBytes: stored, &events) }
  }

  private mutating func startSparseFile(
    _ sizeBytes: Int64, storedBytes: Int64, _ events: inout [Event]
  ) throws(ImageError) {
    segments = try sparseMap.segments(sizeBytes: sizeBytes, storedBytes: storedBytes).reversed()
    sparseMap = SparseFileMap()
    startReadingContents(0, &events)
  }

  private mutating func startReadingContents(_ count: Int64, _ events: inout [Event]) {
    var remaining = count
    while remaining == 0, let next = segments.popLast() {
      if next.holeBytes > 0 { events.append(.hole(sizeBytes: next.holeBytes)) }
      remaining = next.dataBytes
    }
    state = remaining > 0 ? .contents(remainingBytes: remaining) : .header
    if remaining == 0 { events.append(.end) }
  }

  private mutating func parseExtendedHeader(_ text: Bytes, type: Unicode.Scalar) throws(ImageError)
  {
    state = .header
    switch type {
    case "L": records["path"] = text
    case "K": records["linkpath"] = text
    case "x": try parse(records: text)
    default: break  // Global records are ignored, as in containerd.
    }
  }

  /// Parses PAX records. Each is `length key=value` and a line feed; the length includes all of it.
  private mutating func parse(records text: Bytes) throws(ImageError) {
    var rest = text
    while !rest.isEmpty {
      guard let space = rest.firstOffset(where: { $0 == UInt8(ascii: " ") }),
        let equals = rest.firstOffset(from: space, where: { $0 == UInt8(ascii: "=") }),
        let length = Int(rest.prefix(space).name), equals + 1 < length, length <= rest.count
      else { throw .malformedTar("an extended (PAX) file header is malformed") }
      let (key, value) = (rest[(space + 1)..<equals], rest[(equals + 1)..<(length - 1)])
      records[key] = value
      try sparseMap.read(record: key, value)
      rest = rest.dropFirst(length)
    }
  }
}
