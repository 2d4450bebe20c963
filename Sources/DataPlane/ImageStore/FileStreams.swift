import Base
import Cryptography
import ImageStoreCore
import Linux

// Files are read, unpacked and hashed in chunks, so that memory use is independent of layer size.

extension FileDescriptor {
  static let chunkBytes = 64 << 10

  func forEachChunk(_ body: (Bytes) throws -> Void) throws {
    while case let chunk = try read(Self.chunkBytes), !chunk.isEmpty { try body(chunk) }
  }

  func detectCompression() throws(Errno) -> Compression? {
    Compression(magic: try read(Compression.magicBytes, at: 0))
  }

  /// Reads this file as a tar, compressed or not, and returns the uncompressed tar's digest.
  func readTar(_ handle: (TarReader.Event) throws -> Void) throws -> ContentDigest {
    let hash = Digest(.sha256)
    var reader = TarReader()
    func receive(_ chunk: Bytes) throws {
      var events: [TarReader.Event] = []
      hash.update(chunk)
      try reader.receive(chunk, into: &events)
      for event in events { try handle(event) }
    }
    if let name = try detectCompression()?.rawValue {
      let program = try HostProgram(name, package: name)
      if let failure = try program.run(["-dc"], input: rawValue, output: receive) {
        throw ImageError.malformed("the compressed tar archive", reason: failure)
      }
    } else {
      try forEachChunk(receive)
    }
    try reader.finish()
    return ContentDigest(sha256: hash.finish())
  }
}

extension ContentDigest {
  init(of bytes: Bytes) {
    self.init(sha256: Digest.hash(bytes, .sha256))
  }
}

extension Files {
  static func readIfPresent(_ path: String) throws(Errno) -> Bytes? {
    do {
      return try read(path)
    } catch .notFound {
      return nil
    }
  }
}

extension Errno {
  var isDiskFull: Bool { self == .noSpace || self == .quotaExceeded }
}
