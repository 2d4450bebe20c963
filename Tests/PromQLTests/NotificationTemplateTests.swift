import Base
import JSON
import PromQL
import Testing

@Suite struct `A notification template` {
  private func expand(_ text: String) throws -> String {
    let message: JSONValue = [
      "groupLabels": ["alertname": "Full"], "commonLabels": ["alertname": "Full", "disk": "a&b"],
      "alerts": [["startsAt": "2024-03-05T00:07:09.042Z"]],
    ]
    return try Template(text).expand(notification: message) {
      $0.replacing(bytes: "&", with: "&amp;")
    }
  }

  /// The results are those of Go 1.19's `Time.Format`.
  @Test(arguments: [
    ("2006-01-02 15:04:05", "2024-03-05 00:07:09"),
    ("2006-01-02T15:04:05Z07:00", "2024-03-05T00:07:09Z"),
    ("Mon Jan _2 15:04:05 MST 2006", "Tue Mar  5 00:07:09 UTC 2024"),
    ("Mon, 02 Jan 2006 15:04:05 -0700", "Tue, 05 Mar 2024 00:07:09 +0000"),
    ("Monday, 02-Jan-06 15:04:05 MST", "Tuesday, 05-Mar-24 00:07:09 UTC"),
    ("1/2/06 3:4:5.000 PM -07:00", "3/5/24 12:7:9.042 AM +00:00"),
    ("2 January, 03pm", "5 March, 12am"),
  ])
  func `a template formats times as Go does`(layout: String, expected: String) throws {
    for call in [".StartsAt.UTC.Format \"\(layout)\"", ".StartsAt | date \"\(layout)\""] {
      #expect(try expand("{{ range .Alerts }}{{ \(call) }}{{ end }}") == expected)
    }
  }

  @Test(arguments: [".GroupLabels.Names", #"(stringSlice "alertname" "other")"#])
  func `the template method Remove drops the given labels`(names: String) throws {
    #expect(try expand("{{ (.CommonLabels.Remove \(names)).Names }}") == "[disk]")
  }

  @Test func `urlquery does not put HTML entities into a URL`() throws {
    #expect(
      try expand("{{ .CommonLabels.disk }} {{ urlquery .CommonLabels.disk }}") == "a&amp;b a%26b")
  }
}
