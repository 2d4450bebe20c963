import Base
import HTTP
import Testing

@Suite struct `Dates of header fields` {
  @Test func `a date is formatted as in the RFC's example`() throws {
    // RFC 9110 section 5.6.7.
    let time = try #require(WallTime(rfc3339: "1994-11-06T08:49:37Z"))
    #expect(time.httpDate == "Sun, 06 Nov 1994 08:49:37 GMT")
  }

  @Test func `dates before and after 1 January 1970 are formatted correctly`() throws {
    #expect(WallTime(milliseconds: 0).httpDate == "Thu, 01 Jan 1970 00:00:00 GMT")
    #expect(WallTime(milliseconds: -1).httpDate == "Wed, 31 Dec 1969 23:59:59 GMT")
  }
}
