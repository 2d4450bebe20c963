import Base
import JSON
import Objects
import Testing

/// encoding/base64 skips line breaks. meta/v1 Time is stored in UTC and whole seconds, and
/// MicroTime with six digits.
@Suite struct `Normalization by typed decoding` {
  private func decoded(_ kind: String, _ text: String) throws -> String {
    let type = try #require(Schema.kubernetes.type(apiVersion: "v1", kind: kind))
    let object = try #require(try JSONValue(parsing: Bytes(text)).object)
    return JSONValue.object(type.roundTripped(object)).text()
  }

  @Test func `line breaks are removed from Base64 values`() throws {
    #expect(
      try decoded("Secret", #"{"data":{"a":"aGVs\nbG8=\n","b":"aGk="},"type":"x\ny"}"#)
        == #"{"data":{"a":"aGVsbG8=","b":"aGk="},"type":"x\ny"}"#)
    #expect(
      try decoded("ConfigMap", #"{"binaryData":{"a":"aGVs\r\nbG8="},"data":{"a":"aGVs\nbG8="}}"#)
        == #"{"binaryData":{"a":"aGVsbG8="},"data":{"a":"aGVs\nbG8="}}"#)
  }

  @Test func `times are converted to UTC`() throws {
    #expect(
      try decoded(
        "Event",
        #"{"firstTimestamp":"2026-12-21T18:33:32.045338+00:00","#
          + #""lastTimestamp":"2026-12-21T20:33:32+02:00","#
          + #""eventTime":"2026-12-21T19:33:32.045338+01:00"}"#)
        == #"{"firstTimestamp":"2026-12-21T18:33:32Z","lastTimestamp":"2026-12-21T18:33:32Z","#
        + #""eventTime":"2026-12-21T18:33:32.045338Z"}"#)
  }
}
