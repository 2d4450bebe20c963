import Base
import Foundation
import Testing

/// Runs a Python expression with `zlib` and `gzip`, as the reference for compression and
/// decompression.
enum Zlib {
  private static let prelude = """
    import gzip, io, sys, zlib
    data = sys.stdin.buffer.read()
    def pack(**options):
        packer, half = zlib.compressobj(**options), len(data) // 2
        return (packer.compress(data[:half]) + packer.flush(zlib.Z_SYNC_FLUSH)
                + packer.compress(data[half:]) + packer.flush())
    def named():
        output = io.BytesIO()
        with gzip.GzipFile("name", "wb", fileobj=output) as file:
            file.write(data)
        return output.getvalue()
    def unpack(**options):
        unpacker = zlib.decompressobj(**options)
        output = unpacker.decompress(data)
        assert unpacker.eof and not unpacker.unused_data
        return output

    """

  static func evaluate(_ expression: String, data: Bytes) throws -> Bytes {
    let (process, input, output) = (Process(), Pipe(), Pipe())
    process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
    process.arguments = ["python3", "-S", "-c", prelude + "sys.stdout.buffer.write(\(expression))"]
    process.standardInput = input
    process.standardOutput = output
    try process.run()
    try input.fileHandleForWriting.write(contentsOf: data.array)
    try input.fileHandleForWriting.close()
    let result = output.fileHandleForReading.readDataToEndOfFile()
    process.waitUntilExit()
    try #require(process.terminationStatus == 0, "python3 (Debian: python3) fails: \(expression)")
    return Bytes(Array(result))
  }
}
