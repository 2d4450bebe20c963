import Base
import Foundation
import JSON
import Regex
import Testing

@Suite struct `Regular expression patterns` {
  private func allMatches(_ pattern: String, in text: String, limit: Int = .max) throws -> [String]
  {
    let bytes = Bytes(text)
    return try Pattern(pattern).matchRanges(in: bytes, limit: limit).map { bytes[$0].text }
  }

  @Test func `parse errors and first matches agree with recorded RE2 results`() throws {
    let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../..")
    let path =
      ProcessInfo.processInfo.environment["KEELSON_PATTERNS"]
      ?? root.appending(path: "Fixtures/expressions/patterns.jsonl").path
    var (rejected, matched) = (0, 0)
    for line in try Data(contentsOf: URL(filePath: path)).split(separator: UInt8(ascii: "\n")) {
      let record = try JSONValue(parsing: Bytes(Array(line)))
      let text = try #require(record[0]?.string)
      let pattern = try? Pattern(text)
      #expect((pattern == nil) == (record[1] == .null), "\(text)")
      guard let pattern else {
        rejected += 1
        continue
      }
      for sample in record[1]?.array ?? [] {
        let bytes = Bytes(try #require(sample[0]?.string))
        let expected = sample[1]?.array?.compactMap { $0.int64.map(Int.init) }
        let range = pattern.matchRanges(in: bytes, limit: 1).first
        #expect(
          range.map { [$0.lowerBound, $0.upperBound] } == expected, "\(text) in \(sample.text())")
        #expect(pattern.matches(in: bytes) == (expected != nil))
        matched += expected == nil ? 0 : 1
      }
    }
    #expect(rejected > 100 && matched > 1000)
  }

  /// The expected results come from the examples of Go's `regexp.FindAllString` and its rule for
  /// empty matches.
  @Test func `a pattern finds all matches as Go does`() throws {
    #expect(try allMatches("a.", in: "paranormal") == ["ar", "an", "al"])
    #expect(try allMatches("a.", in: "paranormal", limit: 2) == ["ar", "an"])
    #expect(try allMatches("a*", in: "baaaé") == ["", "aaa", ""])
    #expect(try allMatches("^a|\\bb", in: "aab b") == ["a", "b"])
    #expect(try allMatches("\\Ba", in: "a ba") == ["a"])
  }

  /// The rules are those that Go documents for `Regexp.Expand`.
  @Test(arguments: [
    ("(a+)(b+)?(c)", "$3$2$1|$0", "caa|aac"), ("(?:x)(?P<run>a+?)", "$run ${run}s $1", "a as a"),
    ("(a|c)+", "$1", "c"), ("((x)a)", "$2$1", "xxa"), ("(a)", "$1x|${1}x|$9|$01", "|ax||"),
    ("(a)", "$$1 $ ${1 ${} $", "$1 $ ${1 ${} $"), ("(z)", "$1", nil),
  ])
  func `capture groups are expanded in a template`(pattern: String, template: String, text: String?)
    throws
  {
    #expect(try CapturingPattern(pattern).expandTemplateForFirstMatch(template, in: "xaac") == text)
  }

  @Test func `a pattern supports Unicode script classes`() throws {
    let text = Bytes("aβγ漢д")
    #expect(try Pattern(#"\p{Greek}+"#).matchRanges(in: text) == [1..<5])
    #expect(try Pattern(#"[\p{Han}\p{Latin}]"#).matchRanges(in: text) == [0..<1, 5..<8])
    #expect(try Pattern(#"\P{Cyrillic}+"#).matchRanges(in: text) == [0..<8])
  }

  @Test func `an invalid UTF-8 byte matches as one character`() throws {
    #expect(try Pattern("^\\x{FFFD}..a$").matches(in: Bytes([0xFF, 0xE2, 0x82, 0x61])))
  }

  /// A backtracking search would take exponential time on these patterns.
  @Test(arguments: ["(a*)*b", "(a|a)+b", "(a|aa)+$b", "^(a?){100}a{100}b", "(.*){20}b"])
  func `a pathological pattern terminates on a long text`(pattern: String) throws {
    #expect(try !Pattern(pattern).matches(in: Bytes([UInt8](repeating: 0x61, count: 100_000))))
  }

  @Test(arguments: [
    ("(", "missing closing ): `(`"), ("a**", "invalid nested repetition operator: `**`"),
    ("x[b-a]", "invalid character class range: `b-a`"),
    ("(?=a)", "invalid or unsupported Perl syntax: `(?=`"),
    ("(a)\\1", "invalid escape sequence: `\\1`"), ("(a{50}){50}", "invalid repeat count: `{50}`"),
  ])
  func `an invalid pattern is rejected with Go's error message`(pattern: String, message: String) {
    let error = #expect(throws: PatternError.self) { try Pattern(pattern) }
    #expect(error?.description == "error parsing regexp: " + message)
  }

  @Test func `a pattern that exceeds the limits is rejected`() {
    func kind(_ text: String) -> PatternError.Kind? {
      #expect(throws: PatternError.self) { try Pattern(text) }?.kind
    }
    #expect(kind(String(repeating: "(", count: 50_000)) == .depth)
    #expect(kind("a" + String(repeating: "*(?i)", count: 10_000)) == .depth)
    #expect(kind(String(repeating: "a{1000}", count: 101)) == .size)
    #expect(kind("(" + String(repeating: "()", count: 10_000) + "){1000}") == .size)
  }
}
