import Base
import Deflate
import HTTP
import Testing

@Suite struct `SPDY frames` {
  /// The two header blocks were compressed with Python's zlib, using the dictionary from kubectl's
  /// binary. They are followed by a WINDOW_UPDATE, data, a ping and a reset.
  private static let sample = [
    "800300010100002d0000000100000000000078f9e3c6a7c202e50e703a2b294a4dcc851625aca9a0",
    "80c652c670211c07000000ffff",
    "80030001000000190000000300000000000002f218313482caa04400000000ffff",
    "80030009000000080000000300001000", "00000003010000026869", "800300060000000400000007",
    "80030003000000080000000300000005",
  ].joined()

  private static let frames: [SPDYFrame] = [
    .open(stream: 1, ["streamtype": "error", "content-type": "text/plain"], isLast: true),
    .open(stream: 3, ["streamtype": "data"], isLast: false), .data(stream: 3, "hi", isLast: true),
    .ping(7), .reset(stream: 3, status: 5),
  ]

  private func read(_ bytes: Bytes, inPartsOf size: Int = .max) throws -> [SPDYFrame] {
    var reader = SPDYReader()
    var found: [SPDYFrame] = []
    for start in stride(from: 0, to: bytes.count, by: size) {
      var part = bytes.dropFirst(start).prefix(size)
      while let next = try reader.nextFrame(from: &part) { found.append(next) }
    }
    return found
  }

  private func bytes(_ hex: String) throws -> Bytes { try #require(Hex.decode(hex)) }

  @Test func `frames are parsed however the input is split`() throws {
    for size in [1, 7, .max] {
      #expect(try read(bytes(Self.sample), inPartsOf: size) == Self.frames)
    }
  }

  @Test func `written frames are parsed back unchanged`() throws {
    var writer = SPDYWriter()
    let frames = [.accept(stream: 2)] + Self.frames
    let written = Bytes(joining: frames.map { writer.encode($0) })
    #expect(try read(written) == frames)
  }

  @Test func `malformed or oversized frames produce the matching error`() throws {
    var writer = SPDYWriter()
    let oversized: HeaderFields = ["name": Bytes([UInt8](repeating: 0, count: 1 << 20))]
    let cases: [(Bytes, SPDYError)] = try [
      (bytes("8002000600000004"), .unsupportedVersion),
      (bytes("8003000100ffffff"), .controlFrameTooLarge),
      (bytes("800300030000000400000001"), .frameTooShort),
      (writer.encode(.open(stream: 1, oversized, isLast: false)), .compression(.outputTooLarge)),
    ]
    for (input, error) in cases { #expect(throws: error) { try read(input) } }
  }

  @Test func `randomly damaged frames never trap, and parse the same however they are split`()
    throws
  {
    let valid = try bytes(Self.sample).array
    var random = PRNG(seed: 1)
    for _ in 0..<3_000 {
      var damaged = valid
      damaged[random.randomBelow(damaged.count)] = UInt8(random.randomBelow(256 as Int))
      let complete = try? read(Bytes(damaged))
      let cut = try? read(Bytes(damaged), inPartsOf: 1 + random.randomBelow(9))
      #expect(complete == cut)
    }
  }
}
