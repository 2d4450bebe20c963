/// Encodes the values of one chunk, each as its difference from a prediction based on the earlier
/// values. `gamma` is the Elias gamma code, and a width is a number of bits.
///
///     0                              the value has not changed
///     1 gamma(width) bits            the difference; the width is relative to the average width
///     1 gamma(255) unit width bits   a new `SampleValueUnit`, and the value as a multiple of it
///
/// The encoder and the decoder keep the same state. Logs are replayed by encoding their values
/// again, so any change to the encoding choices needs a new file format version.
struct ValueCodec {
  private var unit = SampleValueUnit(code: 0)
  /// The last value, as a multiple of `unit`.
  private var last: Int64 = 0
  /// The typical increase of a counter between samples, as a multiple of `unit`. It stays zero once
  /// a value has decreased.
  private var trend: Int64 = 0
  private var hasFallen = false
  /// The moving average of the bit widths of the prediction errors, in sixteenths of a bit.
  private var meanWidth: Int16 = 0

  /// The encoded bits of one value, in two parts because they may be longer than 64 bits.
  typealias Code = (head: BitString, tail: BitString)

  private static let changed = BitString(value: 1, count: 1)
  private static let newUnit: UInt64 = 255
  private static let widthBits = 7

  mutating func encode(_ value: Double) -> Code {
    guard let count = unit.exactUnitCount(of: value) else { return encodeInNewUnit(value) }
    if count == last { return (BitString(value: 0, count: 1), BitString()) }
    // Choose a new unit after a non-finite value, so that one stale marker does not force the rest
    // of the chunk to use raw bit patterns, which need the most space.
    if unit == .bitPattern, !unit.value(of: last).isFinite { return encodeInNewUnit(value) }
    let error = (count &- last &- trend).zigzag
    let head = Self.changed + .eliasGammaCode(Int64(error.width - usualWidth).zigzag + 1)
    updatePrediction(to: count, errorWidth: error.width)
    return (head, .bitsBelowHighest(of: error))
  }

  mutating func decode(from reader: inout ChunkBitReader) throws(FormatError) -> Double {
    guard try reader.readBits(1) == 1 else { return unit.value(of: last) }
    let symbol = try reader.readGamma()
    if symbol == Self.newUnit {
      let unit = SampleValueUnit(code: UInt8(try reader.readBits(SampleValueUnit.codeBits)))
      let width = Int(try reader.readBits(Self.widthBits))
      resetPrediction(in: unit, at: Int64(zigzag: try reader.readNumber(width: width)))
    } else {
      let width = usualWidth + Int(Int64(zigzag: symbol - 1))
      let error = Int64(zigzag: try reader.readNumber(width: width))
      updatePrediction(to: last &+ trend &+ error, errorWidth: width)
    }
    return unit.value(of: last)
  }

  private var usualWidth: Int { Int(meanWidth + 8) / 16 }

  private mutating func encodeInNewUnit(_ value: Double) -> Code {
    let (unit, count) = SampleValueUnit.largestUnit(for: value)
    resetPrediction(in: unit, at: count)
    let name = BitString(value: UInt64(unit.code), count: SampleValueUnit.codeBits)
    let width = BitString(value: UInt64(count.zigzag.width), count: Self.widthBits)
    return (
      Self.changed + .eliasGammaCode(Self.newUnit) + name + width,
      .bitsBelowHighest(of: count.zigzag)
    )
  }

  private mutating func resetPrediction(in unit: SampleValueUnit, at count: Int64) {
    self = ValueCodec()
    self.unit = unit
    last = count
  }

  private mutating func updatePrediction(to count: Int64, errorWidth: Int) {
    defer { last = count }
    // Ignore the change from zero to the first value, which does not predict later changes.
    guard last != 0 else { return }
    let step = count &- last
    hasFallen = hasFallen || step < 0
    trend = hasFallen ? 0 : trend == 0 ? step : trend + (step - trend) / 4
    let width = Int16(errorWidth * 16)
    meanWidth = meanWidth == 0 ? width : meanWidth + (width - meanWidth) / 4
  }
}

extension ChunkBitWriter {
  mutating func write(_ code: ValueCodec.Code) {
    write(code.head)
    write(code.tail)
  }
}
