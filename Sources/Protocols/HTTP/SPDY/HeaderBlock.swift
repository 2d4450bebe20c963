import Base
import Deflate

/// The uncompressed name/value header block of a SPDY stream (SPDY/3.1 §2.6.10).
enum HeaderBlock {
  /// All header blocks from one side form a single zlib stream with a preset dictionary.
  static let framing: DeflateFraming = {
    var dictionary = ByteBuffer()
    for word in dictionaryWords { write(word, into: &dictionary) }
    dictionary.write(dictionaryEnd)
    return .zlib(dictionary: dictionary.take())
  }()

  static func encode(_ fields: HeaderFields) -> Bytes {
    var block = ByteBuffer()
    block.write(bigEndian: UInt32(fields.count))
    for field in fields {
      write(field.name, into: &block)
      write(field.value, into: &block)
    }
    return block.take()
  }

  static func decode(_ block: Bytes) throws(ByteReaderError) -> HeaderFields {
    var reader = ByteReader(block)
    var fields = HeaderFields()
    for _ in try 0..<reader.readInteger(bigEndian: UInt32.self) {
      try fields.append(readText(&reader), readText(&reader))
    }
    return fields
  }

  private static func write(_ text: Bytes, into block: inout ByteBuffer) {
    block.write(bigEndian: UInt32(text.count))
    block.write(text)
  }

  private static func readText(_ reader: inout ByteReader) throws(ByteReaderError) -> Bytes {
    try reader.readBytes(Int(reader.readInteger(bigEndian: UInt32.self)))
  }

  // The dictionary is a constant of the protocol (§2.6.10.1); its Adler-32 is e3c6a7c2.

  private static let dictionaryWords: [Bytes] = [
    "options", "head", "post", "put", "delete", "trace", "accept", "accept-charset",
    "accept-encoding", "accept-language", "accept-ranges", "age", "allow", "authorization",
    "cache-control", "connection", "content-base", "content-encoding", "content-language",
    "content-length", "content-location", "content-md5", "content-range", "content-type", "date",
    "etag", "expect", "expires", "from", "host", "if-match", "if-modified-since", "if-none-match",
    "if-range", "if-unmodified-since", "last-modified", "location", "max-forwards", "pragma",
    "proxy-authenticate", "proxy-authorization", "range", "referer", "retry-after", "server", "te",
    "trailer", "transfer-encoding", "upgrade", "user-agent", "vary", "via", "warning",
    "www-authenticate", "method", "get", "status", "200 OK", "version", "HTTP/1.1", "url", "public",
    "set-cookie", "keep-alive", "origin",
  ]

  private static let dictionaryEnd = """
    100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505\
    203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request401 Una\
    uthorized403 Forbidden404 Not Found500 Internal Server Error501 Not Implemented503 Service\
     UnavailableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon, Tue, Wed, Thu, \
    Fri, Sat, Sun, GMTchunked,text/html,image/png,image/jpg,image/gif,application/xml,applicat\
    ion/xhtml+xml,text/plain,text/javascript,publicprivatemax-age=gzip,deflate,sdchcharset=utf\
    -8charset=iso-8859-1,utf-,*,enq=0.
    """
}
