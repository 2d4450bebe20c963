public import Base
import Objects

/// A file in an emptyDir volume from which `fileKeyRef` reads variables.
public struct VolumeEnvironmentFile: Hashable, Sendable {
  public let volume: String
  public let path: String

  /// The contents of the files that exist.
  public typealias Contents = [VolumeEnvironmentFile: Bytes]

  public static let bytesMax = 1 << 20

  init(_ selector: CoreV1.FileKeySelector) {
    (volume, path) = (selector.volumeName, selector.path)
  }

  /// Returns the first value of a variable, or nil if the file does not define it. Each definition
  /// has the form `NAME='value'`, and a value can have several lines.
  func value(of name: String, in contents: Bytes) throws(PodError) -> String? {
    let (newline, quote) = (UInt8(ascii: "\n"), UInt8(ascii: "'"))
    let bytes = contents.array
    var rest = bytes[...]
    func skipBlanks() { rest = rest.drop { " \t\r".utf8.contains($0) } }
    func malformedLineError() -> PodError {
      let line = 1 + bytes[..<rest.startIndex].count { $0 == newline }
      return .unavailable(
        "line \(line) of \(path) in the volume \(volume) must have the form NAME='value'")
    }
    while !rest.isEmpty {
      skipBlanks()
      if let first = rest.first, first != newline, first != UInt8(ascii: "#") {
        let key = rest.prefix { !"= \t\n".utf8.contains($0) }
        rest = rest.dropFirst(key.count)
        guard !key.isEmpty, rest.first == UInt8(ascii: "=") else { throw malformedLineError() }
        rest = rest.dropFirst()
        var value: ArraySlice<UInt8> = []
        if rest.first == quote {
          guard let end = rest.dropFirst().firstIndex(of: quote) else { throw malformedLineError() }
          (value, rest) = (rest[(rest.startIndex + 1)..<end], rest[(end + 1)...])
        }
        skipBlanks()
        guard rest.isEmpty || rest.first == newline || rest.first == UInt8(ascii: "#"),
          !value.contains(0)
        else { throw malformedLineError() }
        if key.elementsEqual(name.utf8) { return String(decoding: value, as: UTF8.self) }
      }
      rest = rest.drop { $0 != newline }.dropFirst()
    }
    return nil
  }
}
