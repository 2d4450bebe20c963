import Base
import Testing

@testable import ImageStoreCore

/// `test_image_commands.py` holds the reader against GNU tar and the writer against skopeo.
@Suite struct Tar {
  static let long = TarPath("d/" + String(repeating: "n", count: 988))
  static let frame = TarWriter.file(long, sizeBytes: 5, mode: 0o4755)
  static let sample = Bytes(joining: [
    TarWriter.folder(TarPath("d"), mode: 0o700), frame.header, "hello", frame.padding,
    TarWriter.link(TarPath("l"), to: long.description), TarWriter.ending,
  ])

  private func read(_ bytes: Bytes, by step: Int) throws -> (entries: [TarEntry], contents: Bytes) {
    var (reader, events) = (TarReader(), [TarReader.Event]())
    for start in stride(from: 0, to: bytes.count, by: step) {
      try reader.receive(bytes[start..<min(start + step, bytes.count)], into: &events)
    }
    try reader.finish()
    return (
      events.compactMap { if case .begin(let entry) = $0 { entry } else { nil } },
      Bytes(joining: events.compactMap { if case .contents(let part) = $0 { part } else { nil } })
    )
  }

  @Test func `it does not matter how the bytes are cut, but where they end`() throws {
    let expected = [
      TarEntry(path: TarPath("d"), kind: .folder, mode: 0o700),
      TarEntry(path: Self.long, kind: .file(sizeBytes: 5), mode: 0o4755),
      TarEntry(path: TarPath("l"), kind: .symbolicLink(to: Self.long.description), mode: 0o777),
    ]
    for step in [1, 7, 511, 512, 513, 1 << 20] {
      let found = try read(Self.sample, by: step)
      #expect(found.entries == expected && found.contents == "hello")
    }
    for end in [100, 1024, 2048, 2562] {
      #expect(complaint { try read(Self.sample.prefix(end), by: 512) }.hasSuffix("truncated"))
    }
  }

  @Test func `a file may be larger than eleven octal digits say`() throws {
    var (reader, events) = (TarReader(), [TarReader.Event]())
    let entry = TarEntry(path: TarPath("a"), kind: .file(sizeBytes: 1 << 40), mode: 0)
    try reader.receive(
      TarWriter.file(entry.path, sizeBytes: 1 << 40, mode: 0).header, into: &events)
    #expect(events == [.begin(entry)])
  }

  @Test func `paths stay below the root`() {
    let cases = [
      "/../../a": ["a"], "./a//b/../c/": ["a", "c"], "a/\u{301}b": ["a", "\u{301}b"], "..\0x": [],
    ]
    for (text, parts) in cases { #expect(TarPath(text).parts == parts) }
  }

  @Test func `damaged headers with a right checksum do not trap`() {
    var random = PRNG(seed: 1)
    let fills = [0, 0x80, 0xFF] + Array("0137-xLK =/.".utf8)
    let places = [0, 100, 108, 124, 125, 128, 136, 137, 156, 329, 512, 516]
    var outcomes: Set<String> = []
    for _ in 0..<1000 {
      var bytes = Self.sample.array
      let start = [0, 512, 2048][random.below(3)]
      for _ in 0...random.below(3) {
        let place = start + places[random.below(places.count)]
        let fill = fills[random.below(fills.count)]
        for offset in 0...random.below(11) { bytes[place + offset] = fill }
      }
      let sum = String(TarHeader.checksum(of: Array(bytes[start..<start + 512])), radix: 8)
      bytes.replaceSubrange(start + 148..<start + 156, with: (sum + "        ").utf8.prefix(8))
      outcomes.insert(complaint { try read(Bytes(bytes), by: 700).entries.map(LayerChange.init) })
    }
    for reason in [
      "out of range", "larger than 1 MiB", "(PAX) file header is malformed", "unknown file type",
      "truncated",
    ] {
      #expect(outcomes.contains { $0.contains(reason) }, "\(reason)")
    }
  }
}
