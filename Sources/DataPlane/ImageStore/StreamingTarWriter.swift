import Base
import ImageStoreCore
import Linux

/// Writes a tar archive incrementally through `write`.
struct StreamingTarWriter {
  let write: (Bytes) throws -> Void

  func addFile(_ path: String, contents: Bytes) throws {
    let frame = TarWriter.fileHeaderAndPadding(
      TarPath(path), sizeBytes: Int64(contents.count), mode: 0o644)
    try write(Bytes(joining: [frame.header, contents, frame.padding]))
  }

  func addFile(_ path: String, copyOf source: String, mode: UInt32 = 0o644) throws {
    let file = try Files.open(source, .read)
    let frame = TarWriter.fileHeaderAndPadding(
      TarPath(path), sizeBytes: Int64(try file.status().size), mode: mode)
    try write(frame.header)
    try file.forEachChunk(write)
    try write(frame.padding)
  }
}
