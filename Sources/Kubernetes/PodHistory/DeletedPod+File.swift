public import Base
import JSON

/// A pod's file has two lines of JSON: the summary, which is all that a list reads, and the full
/// record.
extension DeletedPod {
  private static let format: JSONValue = "keelson.gone-pod/1"

  public var file: Bytes {
    let lines = [summary, self].map { pod -> JSONValue in ["format": Self.format, "pod": pod.json] }
    return Bytes(lines.map { $0.text() + "\n" }.joined())
  }

  /// Reads the first line. Returns nil if it is incomplete, corrupt or of another format.
  public init?(summaryIn file: Bytes) {
    guard let end = file.firstOffset(where: { $0 == UInt8(ascii: "\n") }) else { return nil }
    self.init(line: file.prefix(end))
  }

  /// Reads the second line. Returns nil if it is incomplete, corrupt or of another format.
  public init?(fullRecordIn file: Bytes) {
    guard let end = file.firstOffset(where: { $0 == UInt8(ascii: "\n") }) else { return nil }
    self.init(line: file.dropFirst(end + 1))
  }

  private init?(line: Bytes) {
    guard let json = try? JSONValue(parsing: line), json["format"] == Self.format,
      let pod = json["pod"]
    else { return nil }
    self.init(pod)
  }
}
