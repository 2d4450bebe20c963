import Base
import JSON
import Testing

@Suite struct `JSON as Go writes it` {
  /// The expected annotation comes from kubectl 1.33 (`create --save-config --dry-run=client`).
  @Test func `members are sorted, HTML is escaped and numbers become float64`() throws {
    let text = #"""
      {"kind": "ConfigMap", "apiVersion": "v1", "binaryData": null, "data": {
        "x": "a && b <c> \u00e9 \u2028 \u0001 \b \f \u007f \t \\ \" \u001b", "q": null},
       "numbers": [1.0, 1e3, 1e21, 0.5, 12345678901234567890, -0.0, 100000000000000000000]}
      """#
    #expect(
      try JSONValue(parsing: Bytes(text)).goJSON
        == #"{"apiVersion":"v1","binaryData":null,"data":{"q":null,"x":"a \u0026\u0026 b "#
        + #"\u003cc\u003e "# + "\u{E9}" + #" \u2028 \u0001 \b \f "# + "\u{7F}"
        + #" \t \\ \" \u001b"},"kind":"ConfigMap","numbers":[1,1000,1e+21,0.5,"#
        + #"12345678901234567000,0,100000000000000000000]}"#)
  }

  /// encoding/json's floatEncoder.
  @Test func `very small numbers are written with an exponent, as in Go`() throws {
    let numbers = try JSONValue(parsing: "[0.000001,0.0000001,-2.50,1.5e300,1.25e-10,123456.789]")
    #expect(numbers.goJSON == "[0.000001,1e-7,-2.5,1.5e+300,1.25e-10,123456.789]")
  }
}
