import Base
import PromQL

/// Up to 256 samples of one series. A chunk can be decoded without any other chunk.
///
///     first time, time span, length of the rest, number of runs, (step, count)..., values' bits
///
/// All fields except the bits are varints. The steps between timestamps are run-length encoded, so
/// evenly spaced timestamps need no additional space.
struct Chunk {
  private(set) var codec = ValueCodec()
  private var count = 0
  private var firstTime: Int64 = 0
  private var lastTime: Int64 = 0
  private var closedTimeDeltas: [RepeatedTimeDelta] = []
  private var currentTimeDelta = RepeatedTimeDelta()
  private var values = ChunkBitWriter()

  private struct RepeatedTimeDelta {
    var delta: Int64 = 0
    var count = 0
  }

  private static let samplesMax = 256
  /// The maximum sample time: about 35,000 years after 1970.
  static let timeMax = 1 << 50

  var isEmpty: Bool { count == 0 }
  var isFull: Bool { count == Self.samplesMax }

  /// Adds a sample that is later than the last one, and returns the encoded bits of its value.
  mutating func append(_ sample: Sample) -> ValueCodec.Code {
    if count == 0 { firstTime = sample.time } else { addTimeDelta(sample.time - lastTime) }
    lastTime = sample.time
    count += 1
    let code = codec.encode(sample.value)
    values.write(code)
    return code
  }

  private mutating func addTimeDelta(_ step: Int64) {
    if step != currentTimeDelta.delta {
      if currentTimeDelta.count > 0 { closedTimeDeltas.append(currentTimeDelta) }
      currentTimeDelta = RepeatedTimeDelta(delta: step)
    }
    currentTimeDelta.count += 1
  }

  /// Writes nothing if the chunk is empty.
  func write(to buffer: inout ByteBuffer) {
    guard count > 0 else { return }
    var body = ByteBuffer()
    body.write(number: closedTimeDeltas.count + 1)
    for run in closedTimeDeltas + [currentTimeDelta] {
      body.write(number: run.delta)
      body.write(number: run.count)
    }
    values.copy(to: &body)
    buffer.write(number: firstTime)
    buffer.write(number: lastTime - firstTime)
    buffer.write(prefixed: body.take())
  }

  /// Appends the samples in `times` from a sequence of chunks.
  static func read(_ chunks: Bytes, in times: ClosedRange<Int64>, into samples: inout [Sample])
    throws(FormatError)
  {
    var reader = FieldReader(chunks)
    while !reader.isAtEnd {
      let first = Int64(try reader.readNumber(atMost: timeMax))
      let last = first + Int64(try reader.readNumber(atMost: timeMax))
      var body = FieldReader(try reader.readLengthPrefixed())
      guard times.overlaps(first...last) else { continue }
      let runs = [RepeatedTimeDelta(delta: first, count: 1)] + (try readTimeDeltas(from: &body))
      var values = ChunkBitReader(body.rest)
      var codec = ValueCodec()
      var time: Int64 = 0
      for run in runs {
        for _ in 0..<run.count {
          time &+= run.delta
          let value = try codec.decode(from: &values)
          if times.contains(time) { samples.append(Sample(time: time, value: value)) }
        }
      }
    }
  }

  private static func readTimeDeltas(from reader: inout FieldReader) throws(FormatError)
    -> [RepeatedTimeDelta]
  {
    try reader.readList { reader throws(FormatError) in
      let step = try reader.readNumber(atMost: timeMax)
      return RepeatedTimeDelta(delta: Int64(step), count: try reader.readNumber(atMost: samplesMax))
    }
  }
}
