import Base
import Testing

@Suite struct `Command-line flags` {
  private static let flags: FlagSet = {
    var flags = FlagSet(
      command: "keelson store get", operands: "<key>",
      environmentPrefixes: ["KEELSON_", "ETCDCTL_"])
    flags.declare("endpoints", .repeated, default: "127.0.0.1:2379", help: "members")
    flags.declare("write-out", letter: "w", .text, default: "simple", help: "output format")
    flags.declare("prefix", .boolean, help: "every key with this prefix")
    flags.declare("limit", .integer, help: "at most so many")
    flags.declare("command-timeout", .duration, default: "5s", help: "time for one command")
    return flags
  }()

  private static func parse(
    _ line: String, _ environment: [String: String] = [:]
  ) throws(FlagError) -> FlagValues {
    try flags.parse(line.split(separator: " ").map(String.init), environment: environment)
  }

  @Test func `flags in Go syntax can be mixed with operands`() throws {
    let values = try Self.parse("a --limit 3 -prefix b --write-out=json -- --limit")
    #expect(values.operands == ["a", "b", "--limit"])
    #expect(values.integer("limit") == 3)
    #expect(values.boolean("prefix"))
    #expect(values.text("write-out") == "json")
  }

  @Test(arguments: ["-w json", "-w=json", "-wjson", "--write-out json"])
  func `a short flag accepts its value in all pflag forms`(line: String) throws {
    #expect(try Self.parse(line).text("write-out") == "json")
  }

  @Test func `a boolean flag accepts a value only after an equals sign`() throws {
    #expect(try Self.parse("--prefix false").operands == ["false"])
    #expect(try Self.parse("--prefix=false").boolean("prefix") == false)
    #expect(try Self.parse("--prefix=T").boolean("prefix"))
  }

  @Test func `the command line overrides the environment, which overrides the default`() throws {
    let environment = ["ETCDCTL_WRITE_OUT": "table", "KEELSON_LIMIT": "7", "ETCDCTL_LIMIT": "8"]
    let values = try Self.parse("-w json", environment)
    #expect(values.text("write-out") == "json")
    #expect(values.integer("limit") == 7)
    #expect(values.source(of: "limit") == .environment("KEELSON_LIMIT"))
    #expect(values.duration("command-timeout") == .seconds(5))
    #expect(!values.isGiven("command-timeout"))
  }

  @Test func `repeated flags accumulate and replace their default`() throws {
    #expect(try Self.parse("").repeatedValues("endpoints") == ["127.0.0.1:2379"])
    #expect(
      try Self.parse("--endpoints a --endpoints=b").repeatedValues("endpoints") == ["a", "b"])
  }

  @Test func `an unknown flag suggests the closest declared flag`() {
    #expect(throws: FlagError.unknown(flag: "--perfix", nearest: "prefix")) {
      try Self.parse("--perfix")
    }
    #expect(throws: FlagError.unknown(flag: "--quite-else", nearest: nil)) {
      try Self.parse("--quite-else=1")
    }
    #expect(throws: FlagError.unknown(flag: "-x", nearest: nil)) { try Self.parse("-x") }
  }

  @Test func `an invalid value reports the flag and the expected type`() {
    let wrong = FlagError.invalidValue(
      flag: "limit", value: "ten", source: .environment("KEELSON_LIMIT"),
      expected: "an integer")
    #expect(throws: wrong) { try Self.parse("", ["KEELSON_LIMIT": "ten"]) }
    #expect(
      wrong.description
        == "invalid value \"ten\" in KEELSON_LIMIT, which sets --limit: expected an integer")
    #expect(throws: FlagError.missingValue(flag: "limit", expected: "an integer")) {
      try Self.parse("--limit")
    }
  }

  // The valid and invalid values are from the documentation of Go's time.ParseDuration.
  @Test func `durations are parsed as in Go`() throws {
    let cases: [(String, Duration)] = [
      ("5s", .seconds(5)), ("100ms", .milliseconds(100)), ("1h30m", .seconds(5400)),
      ("1.5s", .milliseconds(1500)), (".5m", .seconds(30)), ("0", .zero),
      ("-2ms", .milliseconds(-2)),
      ("3\u{B5}s", .microseconds(3)),
    ]
    for (text, duration) in cases {
      #expect(try Self.parse("--command-timeout=\(text)").duration("command-timeout") == duration)
    }
    for text in ["5", "s", "5 s", "1x", "--", ".s", "9999999999h", "-"] {
      #expect(throws: FlagError.self) {
        try Self.flags.parse(["--command-timeout=\(text)"])
      }
    }
  }

  @Test func `reading an undeclared flag traps`() async {
    await #expect(processExitsWith: .failure) {
      let values = try FlagSet(command: "x").parse([])
      _ = values.text("name")
    }
  }

  @Test func `short boolean flags can be combined in one argument`() throws {
    var flags = FlagSet(command: "exec")
    flags.declare("stdin", letter: "i", .boolean, help: "")
    flags.declare("tty", letter: "t", .boolean, help: "")
    flags.declare("container", letter: "c", .text, help: "")
    let values = try flags.parse(["-it", "-cit"])
    #expect(values.boolean("stdin") && values.boolean("tty") && values.text("container") == "it")
    #expect(throws: FlagError.self) { try flags.parse(["-ix"]) }
  }

  @Test func `the usage lists every flag with its default`() {
    let usage = Self.flags.usage
    #expect(usage.hasPrefix("Usage: keelson store get [flags] <key>\n"))
    #expect(usage.contains("  -w, --write-out TEXT"))
    #expect(usage.contains("(default 5s)"))
  }

  @Test func `parsing random arguments never traps`() {
    var random = PRNG(seed: 7)
    let pieces = ["-", "--", "=", "w", "limit", "9", "prefix", "\u{E9}", "--endpoints", "", "-1"]
    for _ in 0..<5_000 {
      let line = (0..<random.randomBelow(4)).map { _ in
        (0..<random.randomBelow(4)).map { _ in pieces[random.randomBelow(pieces.count)] }.joined()
      }
      do { _ = try Self.flags.parse(line) } catch {
        #expect(!"\(error)".isEmpty)
      }
    }
  }
}
