import Base
import Testing

@testable import ImageStoreCore

/// `test_image_commands.py` tests the reader against GNU tar and the writer against skopeo.
@Suite struct Tar {
  static let long = TarPath("d/" + String(repeating: "n", count: 988))
  static let frame = TarWriter.fileHeaderAndPadding(long, sizeBytes: 5, mode: 0o4755)
  static let sample = Bytes(joining: [
    TarWriter.directoryHeader(TarPath("d"), mode: 0o700), frame.header, "hello", frame.padding,
    TarWriter.symbolicLinkHeader(TarPath("l"), to: long.description), TarWriter.endOfArchive,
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

  @Test func `an archive parses the same however it is split, and truncation is an error`() throws {
    let expected = [
      TarEntry(path: TarPath("d"), kind: .directory, mode: 0o700),
      TarEntry(path: Self.long, kind: .file(sizeBytes: 5), mode: 0o4755),
      TarEntry(path: TarPath("l"), kind: .symbolicLink(to: Self.long.bytes), mode: 0o777),
    ]
    for step in [1, 7, 511, 512, 513, 1 << 20] {
      let found = try read(Self.sample, by: step)
      #expect(found.entries == expected && found.contents == "hello")
    }
    for end in [100, 1024, 2048, 2562] {
      #expect(errorMessage { try read(Self.sample.prefix(end), by: 512) }.hasSuffix("truncated"))
    }
  }

  @Test func `a file size may exceed eleven octal digits`() throws {
    var (reader, events) = (TarReader(), [TarReader.Event]())
    let entry = TarEntry(path: TarPath("a"), kind: .file(sizeBytes: 1 << 40), mode: 0)
    try reader.receive(
      TarWriter.fileHeaderAndPadding(entry.path, sizeBytes: 1 << 40, mode: 0).header, into: &events)
    #expect(events == [.begin(entry)])
  }

  @Test func `paths stay below the root`() {
    let cases = [
      "/../../a": ["a"], "./a//b/../c/": ["a", "c"], "a/\u{301}b": ["a", "\u{301}b"], "..\0x": [],
    ]
    for (text, parts) in cases { #expect(TarPath(text).parts.map(\.text) == parts) }
  }

  /// Returns an archive with one file that has these PAX records and contents.
  private static func sparse(_ records: [String], _ contents: String) -> Bytes {
    let text = records.map { "\($0.utf8.count + 15) GNU.sparse.\($0)\n" }.joined()
    let pax = TarWriter.fileHeaderAndPadding(
      TarPath("pax"), sizeBytes: Int64(text.utf8.count), mode: 0)
    var header = pax.header.array
    header[156] = UInt8(ascii: "x")
    let sum = String(TarHeader.checksum(of: header), radix: 8)
    header.replaceSubrange(148..<156, with: (sum + "        ").utf8.prefix(8))
    let file = TarWriter.fileHeaderAndPadding(
      TarPath("f"), sizeBytes: Int64(contents.utf8.count), mode: 0)
    return Bytes(joining: [
      Bytes(header), Bytes(text), pax.padding, file.header, Bytes(contents), file.padding,
    ])
  }

  private static func block(_ text: String) -> String {
    text + String(repeating: "\0", count: 512 - text.utf8.count)
  }

  @Test func `all three PAX sparse formats give the same holes`() throws {
    for archive in [
      Self.sparse(["size=9", "offset=2", "numbytes=1", "offset=5", "numbytes=1"], "ab"),
      Self.sparse(["size=9", "map=2,1,5,1"], "ab"),
      Self.sparse(["major=1", "realsize=9"], Self.block("2\n2\n1\n5\n1\n") + "ab"),
    ] {
      var (reader, events) = (TarReader(), [TarReader.Event]())
      for offset in 0..<archive.count {
        try reader.receive(archive[offset..<offset + 1], into: &events)
      }
      #expect(
        events == [
          .begin(TarEntry(path: TarPath("f"), kind: .file(sizeBytes: 9), mode: 0)),
          .hole(sizeBytes: 2), .contents("a"), .hole(sizeBytes: 2), .contents("b"),
          .hole(sizeBytes: 3), .end,
        ])
    }
  }

  @Test func `invalid sparse maps are rejected`() {
    let maps = ["2", "8,2", "5,1,2,1", "2,1", "-1,2", "x,2", "\(Int64.max),\(Int64.max)"]
    let blocks = ["", Self.block("9\n"), Self.block("\(Int64.max)\n1\n1\n")]
    let archives =
      maps.map { Self.sparse(["size=9", "map=" + $0], "ab") }
      + blocks.map { Self.sparse(["major=1", "realsize=9"], $0) }
    for archive in archives {
      let text = errorMessage {
        try read(Bytes(joining: [archive, TarWriter.endOfArchive]), by: 100)
      }
      #expect(text.hasSuffix("the map of a sparse file is invalid"))
    }
  }

  @Test func `damaged headers with a valid checksum do not trap`() {
    var random = PRNG(seed: 1)
    let fills = [0, 0x80, 0xFF] + Array("0137-xLK =/.".utf8)
    let offsets = [0, 100, 108, 124, 125, 128, 136, 137, 156, 329, 512, 516]
    var outcomes: Set<String> = []
    for _ in 0..<1000 {
      var bytes = Self.sample.array
      let start = [0, 512, 2048][random.randomBelow(3)]
      for _ in 0...random.randomBelow(3) {
        let position = start + offsets[random.randomBelow(offsets.count)]
        let fill = fills[random.randomBelow(fills.count)]
        for offset in 0...random.randomBelow(11) { bytes[position + offset] = fill }
      }
      let sum = String(TarHeader.checksum(of: Array(bytes[start..<start + 512])), radix: 8)
      bytes.replaceSubrange(start + 148..<start + 156, with: (sum + "        ").utf8.prefix(8))
      outcomes.insert(
        errorMessage { try read(Bytes(bytes), by: 700).entries.map(LayerChange.init) })
    }
    for reason in [
      "out of range", "larger than 1 MiB", "(PAX) file header is malformed", "unknown file type",
      "truncated",
    ] {
      #expect(outcomes.contains { $0.contains(reason) }, "\(reason)")
    }
  }
}
