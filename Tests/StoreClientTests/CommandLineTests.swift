import Base
import EtcdAPI
import EventLoop
import JSON
import Protobuf
import StoreClient
import StoreClientCore
import Synchronization
import Testing

@testable import StoreCommands

@Suite struct `Go-compatible formatting` {
  // Recorded: `etcdctl get -w fields`.
  @Test func `quoted strings use Go's escapes`() {
    #expect(GoStringFormatting.quoted(Bytes([0x01, 0xFF, 0x22])) == #""\x01\xff\"""#)
    #expect(GoStringFormatting.quoted("{\"x\":1}") == #""{\"x\":1}""#)
    #expect(GoStringFormatting.quoted("é\t\\\u{7F}\u{200B}\u{E000}") == #""é\t\\\x7f\u200b\ue000""#)
    #expect(GoStringFormatting.quoted("\u{1F600}\u{10FFFF}") == "\"\u{1F600}\\U0010ffff\"")
  }

  // Recorded: `took` of endpoint health, and Go's documentation of time.Duration.
  @Test(arguments: [
    (Duration.nanoseconds(1_689_048), "1.689048ms"), (.nanoseconds(5_000_814_943), "5.000814943s"),
    (.zero, "0s"), (.nanoseconds(1), "1ns"), (.nanoseconds(1_100), "1.1µs"),
    (.seconds(2), "2s"), (.seconds(60), "1m0s"), (.milliseconds(5_445_300), "1h30m45.3s"),
  ])
  func `durations omit trailing zeros after the decimal point`(duration: Duration, text: String) {
    #expect(duration.goText == text)
  }

  // Recorded: `endpoint status`; 82854982 is go-humanize's own example.
  @Test(
    arguments: [
      (20_480, "20 kB"), (114_688, "115 kB"), (82_854_982, "83 MB"), (0, "0 B"), (9, "9 B"),
      (999, "999 B"), (1_000, "1.0 kB"), (1_550, "1.6 kB"), (9_949, "9.9 kB"), (10_000, "10 kB"),
    ] as [(Int64, String)])
  func `sizes have decimal units`(bytes: Int64, text: String) {
    #expect(GoStringFormatting.humanReadableSize(bytes) == text)
  }

  @Test func `invalid numbers get strconv's error messages`() {
    #expect(
      GoStringFormatting.parseIntErrorMessage("zz")
        == #"strconv.ParseInt: parsing "zz": invalid syntax"#)
    #expect(
      GoStringFormatting.parseIntErrorMessage("99999999999999999999")
        == #"strconv.ParseInt: parsing "99999999999999999999": value out of range"#)
  }
}

@Suite struct `Arguments as bytes` {
  @Test func `any bytes survive conversion to an argument and back`() {
    var random = PRNG(seed: 5)
    let genuine = Array("\u{10FF80}\u{10FFFF}é\u{FFFD}".utf8)
    #expect(ArgumentEncoding.decode(ArgumentEncoding.encode(Bytes(genuine))) == Bytes(genuine))
    for _ in 0..<2_000 {
      let count = Int.random(in: 0..<12, using: &random)
      var bytes = (0..<count).map { _ in UInt8.random(in: 0...255, using: &random) }
      if Bool.random(using: &random) { bytes += genuine }
      #expect(ArgumentEncoding.decode(ArgumentEncoding.encode(Bytes(bytes))) == Bytes(bytes))
    }
    #expect(ArgumentEncoding.encode("plain é") == "plain é")
  }
}

@Suite struct `Transaction scripts` {
  @Test func `words are split at spaces outside quotes`() throws {
    #expect(
      try ScriptTokenizer.split(#"  put "x y" "a\"b\x41" 's q'  plain"mid "#)
        == ["put", "x y", "a\"bA", "s q", "plain\"mid"])
    #expect(try ScriptTokenizer.split("") == [])
    #expect(try ScriptTokenizer.split(#"get """#) == ["get", ""])
    #expect(throws: CommandFailure.self) { try ScriptTokenizer.split(#"put "\q" 1"#) }
  }

  @Test func `a txn script ends with its third empty line`() throws {
    var script = TransactionScript()
    for line in ["mod(\"a\") > \"0\"", "", "put b 1", "  ", "get b", ""] {
      #expect(script.section != nil)
      try script.append(line: line)
    }
    #expect(script.section == nil)
    #expect(
      script.transaction
        == TxnRequest(
          compare: [
            Compare(result: .greater, target: .mod, key: "a", targetUnion: .modRevision(0))
          ],
          success: [RequestOp(request: .put(PutRequest(key: "b", value: "1")))],
          failure: [RequestOp(request: .range(RangeRequest(key: "b")))]))
  }

  @Test func `leases are compared in hexadecimal`() throws {
    let compare = try Compare(script: #"lease("k") = "1f""#)
    #expect(compare == Compare(target: .lease, key: "k", targetUnion: .lease(31)))
  }

  @Test(arguments: [
    "", "mod", "mod(", #"mod("a")"#, #"mod("a") ="#, #"mod("a") ~ "0""#, #"mod(a) = "0""#,
    #"foo("a") = "0""#, #"mod("a") = "99999999999999999999""#, #"mod("a\") = "0""#,
    #"ver("k") = "1"#,
  ])
  func `a malformed comparison is rejected`(line: String) {
    #expect(throws: CommandFailure.self) { try Compare(script: line) }
  }

  @Test func `no input line crashes the parser`() {
    let pieces = [
      "mod(\"a\") > \"0\"", "put ", "get ", "\"", "\\", "'", "(", ")", "--lease=", "\\x4", "\\777",
      "\\U0011ffff", "é", " ", "-", "=", "--prefix", "--limit", "\u{301}",
    ]
    var random = PRNG(seed: 11)
    for _ in 0..<5_000 {
      let count = Int.random(in: 0..<8, using: &random)
      let line = (0..<count).compactMap { _ in pieces.randomElement(using: &random) }.joined()
      var script = TransactionScript()
      for text in [line, "", line] {
        do { try script.append(line: text) } catch { break }
      }
    }
  }
}

/// A console with scripted input that records its output.
private final class RecordedConsole: Sendable {
  private let written = Mutex<(output: ByteBuffer, errors: ByteBuffer)>(
    (ByteBuffer(), ByteBuffer()))
  let members: ScriptedMembers
  let files: [String: Bytes]
  let environment: [String: String]
  let isTerminal: Bool
  let configurations = Mutex<[ClientConfiguration]>([])

  init(
    _ members: ScriptedMembers = ScriptedMembers([:]), environment: [String: String] = [:],
    files: [String: Bytes] = [:], isTerminal: Bool = false
  ) {
    self.members = members
    self.environment = environment
    self.files = files
    self.isTerminal = isTerminal
  }

  var output: String { written.withLock(\.output.bytes.text) }
  var errors: String { written.withLock(\.errors.bytes.text) }

  func run(_ line: String) throws -> Int32 {
    let words = line.split(separator: " ").map(String.init)
    let command = try #require(
      StoreCommand.all.first { words.starts(with: $0.path) }, "\(line) names no verb")
    let loop = try EventLoop()
    return try loop.runBlocking { [self] in
      await command.run(Array(words.dropFirst(command.path.count)), console(loop))
    }
  }

  private func console(_ loop: EventLoop) -> CommandConsole {
    CommandConsole(
      loop: loop, readPassword: { (prompt) throws(CommandFailure) in "typed at \(prompt)" },
      readBucket: { _, _ in [:] },
      environment: environment, isRoot: false, isTerminal: isTerminal,
      write: { [self] bytes in written.withLock { $0.output.write(bytes) } },
      writeError: { [self] bytes in written.withLock { $0.errors.write(bytes) } },
      lines: { AsyncStream { $0.finish() } },
      readAll: { Bytes() },
      readFile: { [files] (path) throws(CommandFailure) in files[path] },
      runProgram: { (_, _) async throws(CommandFailure) in },
      connect: { [self] (configuration) throws(StoreError) in
        configurations.withLock { $0.append(configuration) }
        do throws(EndpointError) {
          return members.client(
            try StoreEndpoint.parseList(configuration.endpoints), options: configuration.options,
            credentials: configuration.credentials, loop: loop)
        } catch {
          throw .endpoint(error)
        }
      })
  }
}

@Suite struct `Store subcommands` {
  private func responding(_ response: some ProtobufMessage) -> ScriptedMembers {
    ScriptedMembers(["127.0.0.1:12379": .init(calls: [.success(response.encoded)])])
  }

  @Test func `JSON values are indented on a terminal and unchanged elsewhere`() throws {
    let response = RangeResponse(kvs: [KeyValue(key: "k", value: "{\"a\":[1]}")], count: 1)
    let piped = RecordedConsole(responding(response))
    #expect(try piped.run("get k") == 0)
    #expect(piped.output == "k\n{\"a\":[1]}\n")
    let terminal = RecordedConsole(responding(response), isTerminal: true)
    #expect(try terminal.run("get k") == 0)
    #expect(terminal.output == "k\n{\n  \"a\": [\n    1\n  ]\n}\n")
    let hex = RecordedConsole(responding(response), isTerminal: true)
    #expect(try hex.run("get k --hex") == 0)
    #expect(hex.output.hasPrefix("\\x6b\n\\x7b"))
  }

  @Test func `a permission error includes a hint`() throws {
    let members = ScriptedMembers([
      "127.0.0.1:12379": .init(calls: [.failure(.status(.permissionDenied))])
    ])
    let console = RecordedConsole(members)
    #expect(try console.run("get k") == 1)
    #expect(console.errors.hasPrefix("Error: etcdserver: permission denied\n"))
    #expect(console.errors.contains("with O=root; see 'keelson help roles'"))
  }

  @Test func `environment variables cannot widen the keys that a command affects`() throws {
    let members = responding(DeleteRangeResponse(deleted: 1))
    let console = RecordedConsole(members, environment: ["KEELSON_PREFIX": "true"])
    #expect(try console.run("del k --write-out=json") == 0)
    #expect(console.output == "{\"deleted\":1}\n")
  }

  @Test func `Authenticate carries no token, and other requests carry the newest`() throws {
    let calls: [Result<Bytes, CallFailure>] = [
      .success(AuthenticateResponse(token: "old").encoded), .failure(.status(.invalidAuthToken)),
      .success(AuthenticateResponse(token: "new").encoded), .success(PutResponse().encoded),
    ]
    let members = ScriptedMembers(["a:1": .init(calls: calls)])
    #expect(try RecordedConsole(members).run("put k v --endpoints a:1 --user alice") == 0)
    #expect(
      members.log.dropFirst() == [
        "a:1 authenticate", "a:1 put token=old", "a:1 authenticate", "a:1 put token=new",
      ])
  }

  @Test func `a JWT is sent unchanged`() throws {
    let members = ScriptedMembers(["a:1": .init(calls: [.success(PutResponse().encoded)])])
    #expect(try RecordedConsole(members).run("put k v --endpoints a:1 --auth-jwt-token a.b.c") == 0)
    #expect(members.log.last == "a:1 put token=a.b.c")
  }

  @Test func `an endpoint without a scheme uses TLS if plain connections are forbidden`() throws {
    let members = ScriptedMembers(["https://a:1": .init(calls: [.success(PutResponse().encoded)])])
    #expect(
      try RecordedConsole(members).run("put k v --endpoints a:1 --insecure-transport=false") == 0)
  }

  @Test func `flags before the subcommand are moved after it`() {
    #expect(
      StoreCommand.movingFlagsAfterSubcommand([
        "--endpoints", "x:1", "--hex", "-w=json", "lease", "list", "a",
      ])
        == ["lease", "list", "--endpoints", "x:1", "--hex", "-w=json", "a"])
    #expect(
      StoreCommand.movingFlagsAfterSubcommand(["get", "-w", "json"]) == ["get", "-w", "json"])
    #expect(
      StoreCommand.movingFlagsAfterSubcommand(["-w", "table", "endpoint", "--cluster", "status"])
        == ["endpoint", "status", "-w", "table", "--cluster"])
    #expect(StoreCommand.movingFlagsAfterSubcommand(["--help"]) == ["--help"])
    #expect(StoreCommand.movingFlagsAfterSubcommand(["--cert"]) == ["--cert"])
  }

  @Test func `every subcommand lists its flags in its help`() throws {
    for command in StoreCommand.all {
      let console = RecordedConsole()
      #expect(try console.run(command.path.joined(separator: " ") + " --help") == 0)
      #expect(console.output.contains("--endpoints"))
    }
  }

  @Test func `diff shows a node's desired state next to its reported state`() throws {
    func pod(_ uid: String, _ side: String, _ text: String, at revision: Int64 = 5) -> KeyValue {
      KeyValue(
        key: Bytes("/nodes/n1/\(side)/pods/\(uid)"), modRevision: revision, value: Bytes(text))
    }
    let spec =
      #"{"metadata":{"name":"web","namespace":"ns"},"spec":{"containers":[{"name":"main"}]}}"#
    let status = #"""
      {"metadata":{"name":"web","namespace":"ns"},"desiredRevision":5,
       "status":{"phase":"Running","containerStatuses":[{"restartCount":2}]}}
      """#
    let desired = RangeResponse(kvs: [
      pod("a", "desired", spec), pod("b", "desired", spec), pod("c", "desired", spec, at: 9),
      pod("e", "desired", "no json"),
    ])
    let actual = RangeResponse(kvs: [
      pod("a", "actual", status), pod("c", "actual", status), pod("d", "actual", status),
      pod("e", "actual", status),
    ])
    let response = RangeResponse(
      kvs: actual.kvs + desired.kvs + [KeyValue(key: "/nodes/n1/heartbeat")])
    let console = RecordedConsole(responding(response))
    #expect(try console.run("diff n1") == 0)
    #expect(
      console.output == """
        POD     UID  DESIRED   ACTUAL               DIFFERENCE
        ns/web  a    run main  Running, 2 restarts  none
        ns/web  b    run main  -                    not reported
        ns/web  c    run main  Running, 2 restarts  desired is newer
        ns/web  d    -         Running, 2 restarts  not desired
        ns/web  e    not JSON  Running, 2 restarts  unreadable

        """)
  }
}

@Suite struct `Endpoint configuration` {
  private func configuration(
    _ arguments: String, environment: [String: String] = [:], file: String? = nil
  ) throws -> (status: Int32, ClientConfiguration?, errors: String) {
    let path = "/d/client.json"
    let console = RecordedConsole(
      environment: environment.merging(["KEELSON_DIR": "/d"]) { own, _ in own },
      files: file.map { [path: Bytes($0)] } ?? [:])
    let status = try console.run("member list --command-timeout=1ms " + arguments)
    return (status, console.configurations.withLock { $0.first }, console.errors)
  }

  private let file =
    #"{"endpoints":["https://h:1"],"cacert":"ca.crt","cert":"/c.crt","key":"c.key"}"#
  private let fileCredentials = StoreCredentials(
    trustedCAs: "/d/ca.crt", certificate: "/c.crt", key: "/d/c.key")

  @Test func `flags override the environment, which overrides the client file`() throws {
    let environment = ["KEELSON_ENDPOINTS": "http://e:2", "ETCDCTL_ENDPOINTS": "http://f:3"]
    let flags = try configuration(
      "--endpoints=http://g:4,http://g:5", environment: environment, file: file)
    #expect(flags.1?.endpoints == ["http://g:4", "http://g:5"])
    let spaced = try configuration(
      "", environment: ["KEELSON_ENDPOINTS": "http://e:2, http://e:3 "])
    #expect(spaced.1?.endpoints == ["http://e:2", "http://e:3"])
    let named = try configuration("", environment: environment, file: file)
    #expect(named.1?.endpoints == ["http://e:2"])
    let fallback = try configuration(
      "", environment: ["ETCDCTL_ENDPOINTS": "http://f:3"], file: file)
    #expect(fallback.1?.endpoints == ["http://f:3"])
    let fromFile = try configuration("", file: file)
    #expect(fromFile.1?.endpoints == ["https://h:1"])
    #expect(fromFile.1?.credentials == fileCredentials)
    let none = try configuration("")
    #expect(none.1?.endpoints == ["127.0.0.1:12379", "127.0.0.1:22379", "127.0.0.1:32379"])
  }

  @Test func `the client file's certificates are used for its endpoints and any TLS endpoint`()
    throws
  {
    let plain = try configuration("--endpoints=http://g:4", file: file)
    #expect(plain.1?.credentials == StoreCredentials())
    let secure = try configuration("--endpoints=https://g:4", file: file)
    #expect(secure.1?.credentials == fileCredentials)
    let own = try configuration(
      "--endpoints=https://g:4 --cacert=/own", file: file)
    #expect(own.1?.credentials == StoreCredentials(trustedCAs: "/own"))
  }

  @Test(arguments: [
    "[", "[]", "{}", #"{"endpoints":[]}"#, #"{"endpoints":[1]}"#,
    #"{"endpoints":["h:1"],"cert":7}"#, #"{"endpoints":["h:1"],"cert":"/c"}"#,
  ])
  func `an invalid client file causes an error that names it`(document: String) throws {
    let (status, _, errors) = try configuration("", file: document)
    #expect(status == 128)
    #expect(errors.contains("/d/client.json") || errors.contains("certificate or key"))
  }

  @Test func `the state directory is KEELSON_DIR, or else root's or the user's default`() {
    let home = ["HOME": "/home/u"]
    #expect(
      ClientConfigurationFile.path(environment: home, isRoot: false)
        == "/home/u/.keelson/client.json")
    #expect(
      ClientConfigurationFile.path(environment: home, isRoot: true)
        == "/var/lib/keelson/client.json")
    let named = ["HOME": "/home/u", "KEELSON_DIR": "/x"]
    #expect(ClientConfigurationFile.path(environment: named, isRoot: true) == "/x/client.json")
  }
}
