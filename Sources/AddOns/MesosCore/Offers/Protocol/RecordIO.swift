public import Base
public import JSON

/// The framing of Mesos event streams: each record is preceded by its length in decimal and a line
/// feed.
public enum RecordIO {
  /// Encodes the records as ASCII, because the client `mesoshttp` interprets the length as a
  /// character count.
  public static func encode(_ records: [JSONValue]) -> Bytes {
    let texts = records.map { escapingNonASCII($0.text()) }
    return Bytes(texts.map { "\($0.utf8.count)\n\($0)" }.joined())
  }

  private static func escapingNonASCII(_ json: String) -> String {
    json.utf16.reduce(into: "") { text, unit in
      guard unit >= 0x80 else { return text.unicodeScalars.append(Unicode.Scalar(UInt8(unit))) }
      text += "\\u" + ("00" + String(unit, radix: 16)).suffix(4)
    }
  }
}
