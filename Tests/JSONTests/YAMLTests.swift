import Base
import Foundation
import JSON
import Testing

private func parse(_ text: String) throws -> JSONValue {
  let documents = try YAMLDocument.documents(in: Bytes(text))
  try #require(documents.count == 1, "\(documents.count) documents")
  return documents[0].value
}

private func parseError(_ text: String, _ options: YAMLOptions = YAMLOptions()) -> YAMLError? {
  do throws(YAMLError) {
    _ = try YAMLDocument.documents(in: Bytes(text), options: options)
    return nil
  } catch {
    return error
  }
}

/// Whether the values are equal, ignoring how floats are written.
private func isEquivalent(_ left: JSONValue, _ right: JSONValue) -> Bool {
  switch (left, right) {
  case (.number(let left), .number(let right)): left == right || left.double == right.double
  case (.array(let left), .array(let right)):
    left.count == right.count && zip(left, right).allSatisfy(isEquivalent)
  case (.object(let left), .object(let right)):
    left.count == right.count
      && left.members.allSatisfy { member in
        right[member.name].map { isEquivalent(member.value, $0) } ?? false
      }
  default: left == right
  }
}

/// The inputs that PyYAML accepts and rejects, recorded by Fixtures/yaml/record.py.
private func recorded() throws -> JSONValue { try recorded("pyyaml.json") }

private func recorded(_ name: String) throws -> JSONValue {
  let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
    .deletingLastPathComponent()
  let data = try Data(contentsOf: root.appending(path: "Fixtures/yaml/\(name)"))
  return try JSONValue(parsing: Bytes([UInt8](data)))
}

private func randomValue(_ random: inout PRNG, depth: Int) -> JSONValue {
  switch random.randomBelow(depth < 4 ? 7 : 5) {
  case 0: return .null
  case 1: return .bool(random.randomBelow(2) == 0)
  case 2: return .number(JSONNumber(Int64(bitPattern: random.next() >> random.randomBelow(60))))
  case 3, 4: return .string(randomString(&random))
  case 5:
    return .array((0..<random.randomBelow(4)).map { _ in randomValue(&random, depth: depth + 1) })
  default:
    var object = JSONObject()
    for _ in 0..<random.randomBelow(4) {
      object[randomString(&random)] = randomValue(&random, depth: depth + 1)
    }
    return .object(object)
  }
}

private func randomString(_ random: inout PRNG) -> String {
  let letters = Array("a: -#\"\\\n\t{}[],&*!|>'%@`\u{1}é😀y<=")
  return String((0..<random.randomBelow(8)).map { _ in letters[random.randomBelow(letters.count)] })
}

@Suite struct `Reading YAML` {
  @Test func `YAML is parsed as PyYAML parses it`() throws {
    let cases = try #require(try recorded()["read"]?.array)
    #expect(cases.count > 250)
    for example in cases {
      let text = try #require(example["yaml"]?.string)
      let expected = try #require(example["json"]?.array)
      do throws(YAMLError) {
        let values = try YAMLDocument.documents(in: Bytes(text)).map(\.value)
        #expect(
          isEquivalent(.array(values), .array(expected)),
          "\(text)\n\(JSONValue.array(values).text())\n\(JSONValue.array(expected).text())")
      } catch {
        Issue.record("\(error)\n\(text)")
      }
    }
  }

  /// Texts and values are those of Fixtures/yaml/record_kubectl.py.
  @Test func `a no-break space that causes an error is named with its position`() {
    let lines = [
      "users:", "- name: me", "  user:", "    token: abc", "    as: you", "kind: Config",
    ]
    var errorCount = 0
    for (number, line) in lines.enumerated() {
      for column in 0..<line.count where Array(line)[column] == " " {
        var (changed, characters) = (lines, Array(line))
        characters[column] = "\u{A0}"
        changed[number] = String(characters)
        guard let error = parseError(changed.joined(separator: "\n")) else { continue }
        errorCount += 1
        let position = TextPosition(line: number + 1, column: column + 1)
        #expect(error == YAMLError(reason: .noBreakSpace, position: position), "\(changed)")
      }
    }
    #expect(errorCount >= 5)
    #expect(parseError("a: b\u{A0}c\nd: e: f")?.reason != .noBreakSpace)
  }

  @Test func `YAML is parsed as kubectl parses it`() throws {
    let cases = try #require(try recorded("kubectl.json").array)
    #expect(cases.count > 250)
    for example in cases {
      let text = try #require(example["yaml"]?.string)
      let expected = try #require(example["json"])
      do throws(YAMLError) {
        let values = try YAMLDocument.documents(in: Bytes(text)).map(\.value)
        #expect(
          values.map(\.goJSON) == [expected.goJSON], "\(text)\n\(expected.goJSON)")
      } catch {
        #expect(expected.isNull, "\(error)\n\(text)")
      }
    }
  }

  @Test func `input that PyYAML rejects is rejected at one of the lines that PyYAML reports`()
    throws
  {
    let cases = try #require(try recorded()["refused"]?.array)
    #expect(cases.count > 25)
    for example in cases {
      let text = try #require(example["yaml"]?.string)
      let error = parseError(text)
      #expect(error != nil, "\(text)")
      let lines = (example["lines"]?.array ?? []).compactMap(\.int64)
      #expect(
        error.map { lines.contains(Int64($0.position.line)) } == true,
        "\(String(describing: error)), \(example["problem"]?.string ?? "")\n\(text)")
    }
  }

  /// sigs.k8s.io/yaml, which kubectl uses for manifests, resolves plain scalars as in YAML 1.1.
  @Test func `plain scalars resolve as in kubectl`() throws {
    for randomString in ["y", "Y", "yes", "Yes", "YES", "on", "On", "ON", "true", "True", "TRUE"] {
      #expect(try parse("a: \(randomString)") == ["a": true])
      #expect(try parse("a: '\(randomString)'") == ["a": .string(randomString)])
    }
    for randomString in [
      "n", "N", "no", "No", "NO", "off", "Off", "OFF", "false", "False", "FALSE",
    ] {
      #expect(try parse("a: \(randomString)") == ["a": false])
    }
    #expect(
      try parse("[0o17, 017, 0x1f, 0b11, 1_000, +5, -0x10]") == [15, 15, 31, 3, 1000, 5, -16])
    #expect(
      try parse("[08, 3.0, 1e2, -9223372036854775808]") == [8, 3, 100, -9_223_372_036_854_775_808])
    #expect(try parse("[! 5, !<tag:yaml.org,2002:str> 5]") == ["5", "5"])
    #expect(try parse("on: 1\n2: x\n0.5: z") == ["true": 1, "2": "x", "0.5": "z"])
    #expect(
      try parse("[2001-12-14, 12:30, 1.2.3.4, 10Gi, 500m]")
        == ["2001-12-14", "12:30", "1.2.3.4", "10Gi", "500m"])
    for text in [".inf", "-.INF", ".nan"] {
      #expect(parseError("a: \(text)")?.reason == .notFinite(text))
    }
    #expect(try parse("a: 1e999") == ["a": "1e999"])
  }

  @Test func `JSON input is parsed as JSON, including tabs and surrogate pairs`() throws {
    let text = "{\n\t\"a\": 1,\n\t\"b\": {\n\t\t\"c\": [1, 2, \"\\ud83d\\ude00\\/\"]\n\t}\n}\n"
    #expect(try parse(text) == JSONValue(parsing: Bytes(text)))
    let two = try YAMLDocument.documents(in: "{\"a\": 1}\n{\"a\": 2}{\"a\": 3}")
    #expect(two.map(\.value) == [["a": 1], ["a": 2], ["a": 3]])
    #expect(try parse("a:  \t b  \n") == ["a": "b"])
  }

  @Test func `the last duplicate key wins, and both positions are reported`() throws {
    let document = try #require(
      try YAMLDocument.documents(in: "b: &b {a: 0}\na: 1\nc: {<<: *b, a: 5}\na: 3").first)
    #expect(document.value == ["b": ["a": 0], "a": 3, "c": ["a": 5]])
    let locations = document.duplicateKeys.map { [$0.first.line, $0.position.line] }
    #expect(locations == [[2, 4]] && document.duplicateKeys[0].name == "a")
    #expect(document.positions.position(of: "a") == TextPosition(line: 4, column: 1))
  }

  @Test func `keys must be convertible to strings`() {
    #expect(parseError("? [a]\n: b")?.reason == .nonScalarKey)
    #expect(parseError("null: b")?.reason == .nonScalarKey)
    #expect(parseError("a: 1\n<<: 5")?.reason == .badMerge)
  }

  @Test func `errors state what was expected, and where`() {
    let cases: [(String, String)] = [
      ("a: b: c", "line 1, column 5: a second ': ' on the same line is not allowed here"),
      ("a: [1, 2\n", "line 2, column 1: '[' or '{' opened on line 1 is not closed"),
      ("a: *b", "line 1, column 4: anchor &b is not defined before this alias"),
      ("a: @b", "line 1, column 4: '@' cannot begin a value; put it in quotes"),
      ("a:\n\tb: 1", "line 2, column 1: expected spaces before the value, found a tab"),
      ("a: \"x", "line 1, column 6: a quoted string opened on line 1 is not closed"),
      ("a: !!int x", "line 1, column 10: \"x\" is not a valid integer"),
      ("%TAG ! x\n---\na: 1", "line 1, column 1: unknown directive %TAG"),
      (
        "ä: [ö ü: x: y]",
        "line 1, column 11: expected ',' or ']' to close the '[' on line 1, found ':'"
      ),
    ]
    for (text, expected) in cases {
      let found = parseError(text)?.description ?? "read"
      #expect(found.hasPrefix(expected), "\(text): \(found)")
    }
  }

  @Test func `every parser limit is enforced`() {
    let bomb = (1...12).reduce("a0: &a0 [x, x]\n") { text, level in
      let alias = Array(repeating: "*a\(level - 1)", count: 10).joined(separator: ", ")
      return text + "a\(level): &a\(level) [\(alias)]\n"
    }
    #expect(parseError(bomb)?.reason == .aliasesTooLarge(limit: 3 << 20))
    #expect(parseError(bomb, YAMLOptions(valuesMax: 1000))?.reason == .tooManyValues(limit: 1000))
    #expect(parseError("&a [*a]")?.reason == .unknownAnchor("a"))
    let deep = String(repeating: "[", count: 100_000)
    #expect(parseError(deep)?.reason == .tooDeep(limit: 128))
    let nested = String(repeating: "[", count: 200) + String(repeating: "]", count: 200)
    #expect(parseError(nested)?.reason == .tooDeep(limit: 128))
    #expect(parseError(String(repeating: "- ", count: 50_000))?.reason == .tooDeep(limit: 128))
    #expect(parseError("a: bc", YAMLOptions(bytesMax: 4))?.reason == .tooLong(limit: 4))
  }
}

/// YAML 1.2.2 section 5.2, and concatenated files.
@Suite struct `Encodings of YAML` {
  private static let text = "a: \"\u{E4} \u{1F600}\"\r\nb:\r\n- c\r\n"
  private static let value: JSONValue = ["a": "\u{E4} \u{1F600}", "b": ["c"]]

  private enum Form: CaseIterable {
    case utf8, little16, big16, little32, big32

    func bytes(_ text: String) -> [UInt8] {
      switch self {
      case .utf8: Array(text.utf8)
      case .little16: text.utf16.flatMap { [UInt8(truncatingIfNeeded: $0), UInt8($0 >> 8)] }
      case .big16: text.utf16.flatMap { [UInt8($0 >> 8), UInt8(truncatingIfNeeded: $0)] }
      case .little32: text.unicodeScalars.flatMap { Self.bytes($0.value).reversed() }
      case .big32: text.unicodeScalars.flatMap { Self.bytes($0.value) }
      }
    }

    private static func bytes(_ value: UInt32) -> [UInt8] {
      [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: value >> $0) }
    }
  }

  private func values(_ bytes: [UInt8]) throws -> [JSONValue] {
    try YAMLDocument.documents(in: Bytes(bytes)).map(\.value)
  }

  @Test func `UTF-8, UTF-16 and UTF-32 are parsed with and without a byte-order mark`() throws {
    for form in Form.allCases {
      for mark in ["", "\u{FEFF}"] {
        #expect(try values(form.bytes(mark + Self.text)) == [Self.value], "\(form) \(mark.count)")
      }
    }
  }

  /// As in Go, each byte of an invalid sequence is replaced separately.
  @Test func `each invalid byte of a binary value becomes U+FFFD`() throws {
    #expect(try values(Array("a: !!binary 4oJB".utf8)) == [["a": "\u{FFFD}\u{FFFD}A"]])
  }

  @Test func `concatenated files are separate documents`() throws {
    for first in Form.allCases {
      for second in Form.allCases {
        for text in [Self.text, "--- # x\n" + Self.text, "# x\n---\n" + Self.text] {
          let bytes = first.bytes(Self.text) + second.bytes("\u{FEFF}" + text)
          #expect(
            try values(bytes).filter { !$0.isNull } == [Self.value, Self.value],
            "\(first) \(second)")
        }
      }
    }
    // The first file's last line has no line break.
    #expect(try values(Array("a: x\u{FEFF}a: z\n".utf8)) == [["a": "x"], ["a": "z"]])
    #expect(try values(Array("a: |\n  x\u{FEFF}a: z".utf8)) == [["a": "x\n"], ["a": "z"]])
    // At the start of an indented line, and within quotes, the mark is content.
    #expect(try values(Array("a: |\n  \u{FEFF}x\n  y\n".utf8)) == [["a": "\u{FEFF}x\ny\n"]])
    #expect(try values(Array("a: 'x\u{FEFF}y'".utf8)) == [["a": "x\u{FEFF}y"]])
  }

  @Test func `invalid encoding is rejected with its position`() {
    func error(_ bytes: [UInt8]) -> YAMLError? {
      do throws(YAMLError) {
        _ = try YAMLDocument.documents(in: Bytes(bytes))
        return nil
      } catch {
        return error
      }
    }
    // Windows-1252
    #expect(
      error(Array("a: 1\nb: caf".utf8) + [0xE9, 0x0A])
        == YAMLError(reason: .notUTF8(0xE9), position: TextPosition(line: 2, column: 7)))
    #expect(error([0xFF, 0xFE, 0x61, 0, 0x3A])?.position == TextPosition(line: 1, column: 3))
    #expect(error([0xFF, 0xFE, 0x61, 0, 0, 0xDC, 0x3A, 0]) != nil)
  }
}

@Suite struct `Source positions of fields` {
  private func positions(_ text: String) throws -> FieldPositions {
    try #require(try YAMLDocument.documents(in: Bytes(text)).last).positions
  }

  @Test func `a path resolves to its key's line, and a missing field to its parent's`() throws {
    let locations = try positions(
      """
      # manifest
      metadata:
        labels: {app: web, app.kubernetes.io/name: x}
      spec:
        replicas: -1
        template:
          spec:
            containers:
            - name: a
              ports:
              - containerPort: 80
            - name: b
      """)
    let expected: [(String, Int, Int)] = [
      ("spec.replicas", 5, 3), ("spec.template.spec.containers[1].name", 12, 9),
      ("spec.template.spec.containers[0].ports[0].containerPort", 11, 11),
      ("spec.template.spec.containers[1]", 12, 9),
      ("spec.template.spec.containers[0].image", 9, 9), ("spec.selector", 4, 1),
      ("metadata.labels[app.kubernetes.io/name]", 3, 22), ("metadata.labels.app", 3, 12),
      ("metadata.labels.app.kubernetes.io/name", 3, 22), ("status", 2, 1), ("", 2, 1),
      ("spec.template.spec.containers[7].name", 8, 7), ("spec..[", 4, 1),
    ]
    for (path, line, column) in expected {
      #expect(locations.position(of: path) == TextPosition(line: line, column: column), "\(path)")
    }
  }

  @Test func `JSON, later documents, list items and aliases also have positions`() throws {
    #expect(try positions("{\n \"a\": {\n  \"b\": 1}}").position(of: "a.b").line == 3)
    #expect(try positions("a: 1\n---\nb:\n  c: 1").position(of: "b.c").line == 4)
    let list = try positions("kind: List\nitems:\n- a: 1\n- a: 2\n  b: 3")
    #expect(list.rootedAtElement(1, of: "items").position(of: "b").line == 5)
    #expect(try positions("x: &x\n  a: 1\nz: *x").position(of: "z.a").line == 2)
    #expect(try positions("x: &x\n  a: 1\nz:\n  <<: *x\n  b: 2").position(of: "z.a").line == 2)
  }
}

@Suite struct `Untrusted YAML` {
  /// Any input is either parsed, or rejected at a line that exists.
  @Test func `mutated documents never trap`() throws {
    let texts = try #require(try recorded()["read"]?.array).compactMap { $0["yaml"]?.string }
    let alphabet = Array("-:?,[]{}#&*!|>'\"%@`\t\n\r \\ax0~<=\u{FF}".utf8)
    var random = PRNG(seed: 7)
    for _ in 0..<6_000 {
      var bytes = Array(texts[random.randomBelow(texts.count)].utf8)
      for _ in 0...random.randomBelow(6) {
        let position = random.randomBelow(bytes.count + 1)
        switch random.randomBelow(4) {
        case 0: bytes.insert(alphabet[random.randomBelow(alphabet.count)], at: position)
        case 1 where position < bytes.count:
          bytes[position] = alphabet[random.randomBelow(alphabet.count)]
        case 2 where position < bytes.count: bytes.remove(at: position)
        default: bytes = Array(bytes.prefix(position))
        }
      }
      let lines = bytes.count { $0 == 0x0A || $0 == 0x0D } + 1
      do throws(YAMLError) {
        let documents = try YAMLDocument.documents(in: Bytes(bytes))
        for document in documents {
          let line = document.positions.position(of: "a.b[0].c").line
          #expect((1...lines).contains(line))
        }
      } catch {
        #expect((1...lines).contains(error.position.line))
      }
    }
  }

  @Test func `any JSON text has the same value when parsed as YAML`() throws {
    var random = PRNG(seed: 11)
    for _ in 0..<500 {
      let value = randomValue(&random, depth: 0)
      for style in [JSONStyle.compact, .indented] {
        let text = value.text(style)
        #expect(try parse(text) == value, "\(text)")
      }
    }
  }

}

@Suite struct `Writing YAML` {
  @Test func `values are written as kubectl prints them`() {
    let value: JSONValue = [
      "a": ["x: y", "plain text", "", "true", "12", "1e3", "- a", "it's", "25%", "-c", "/dev/log"],
      "b": ["c": [["name": "main", "args": []], [:], [[1, 2]]], "d": nil],
      "text": "one\n  two\n", "strip": "a\nb", "keep": "a\n\n", "time": "2026-11-22T21:07:45Z",
      "app.kubernetes.io/name": "x", "yes": 1,
    ]
    #expect(
      value.yaml == """
        a:
        - "x: y"
        - plain text
        - ""
        - "true"
        - "12"
        - "1e3"
        - "- a"
        - it's
        - 25%
        - -c
        - /dev/log
        b:
          c:
          - name: main
            args: []
          - {}
          - - - 1
              - 2
          d: null
        text: |
          one
            two
        strip: |-
          a
          b
        keep: |+
          a

        time: "2026-11-22T21:07:45Z"
        app.kubernetes.io/name: x
        "yes": 1

        """)
  }

  @Test func `written YAML is parsed back unchanged`() throws {
    var random = PRNG(seed: 5)
    for _ in 0..<1_500 {
      let value = randomValue(&random, depth: 0)
      #expect(try parse(value.yaml) == value, "\(value.text())\n\(value.yaml)")
    }
    for example in try #require(try recorded()["read"]?.array) {
      let value = try #require(example["json"])
      #expect(isEquivalent(try parse(value.yaml), value), "\(value.yaml)")
    }
  }
}
