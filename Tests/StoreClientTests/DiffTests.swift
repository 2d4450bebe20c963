import Base
import EtcdAPI
import Testing

@testable import StoreCommands

@Suite struct `Diff` {
  private let prefixes = DiffTarget.prefixes(desired: "/d/", actual: "/a/")

  private func entry(_ key: String, _ value: String = "", at revision: Int64 = 5) -> KeyValue {
    KeyValue(key: Bytes(key), modRevision: revision, value: Bytes(value))
  }

  private func rows(_ target: DiffTarget, _ entries: [KeyValue]) -> [DiffRow] {
    var state = DiffState(target)
    return state.replace(with: entries).map(\.row)
  }

  private func cells(_ target: DiffTarget, _ entries: [KeyValue]) -> [[String]] {
    rows(target, entries).map { [$0.name] + $0.stateCells }
  }

  private func output(_ target: DiffTarget, _ entries: [KeyValue], isJSON: Bool) -> String {
    var printer = DiffPrinter(target: target, isJSON: isJSON)
    return printer.renderText(rows(target, entries), at: 9)
  }

  @Test func `diff pairs the keys of two prefixes by the part after the prefix`() {
    let entries = [
      entry("/d/equal", "1", at: 9), entry("/a/equal", "1"), entry("/d/missing", "1"),
      entry("/a/extra", "1"), entry("/d/done", "in"), entry("/a/done", "out", at: 6),
      entry("/d/pending", "in", at: 7), entry("/a/pending", "out"),
    ]
    #expect(
      cells(prefixes, entries) == [
        ["done", "in", "out", "values differ"], ["equal", "1", "1", "none"],
        ["extra", "-", "1", "not desired"], ["missing", "1", "-", "no actual value"],
        ["pending", "in", "out", "desired is newer"],
      ])
  }

  @Test func `a key under both prefixes belongs to the longer one`() {
    let target = DiffTarget.prefixes(desired: "/app/", actual: "/app/status/")
    #expect(target.prefixes == ["/app/"])
    #expect(
      cells(target, [entry("/app/x", "1"), entry("/app/status/x", "1")])
        == [["x", "1", "1", "none"]])
  }

  @Test func `volumes, Ingresses, static pods and unknown keys are compared`() {
    let entries = [
      entry("/nodes/n/heartbeat"), entry("/nodes/n/actual/proxy"), entry("/nodes/n/grants/x"),
      entry("/nodes/n/actual/pods/s", #"{"staticPod":{},"status":{"phase":"Running"}}"#),
      entry("/nodes/n/desired/volumes/a", #"{"action":"keep","bytes":8}"#),
      entry("/nodes/n/actual/volumes/a", #"{"revision":5,"state":"ready"}"#),
      entry("/nodes/n/desired/volumes/b", #"{"action":"delete"}"#),
      entry("/nodes/n/actual/volumes/b", #"{"revision":5,"state":"failed","reason":"busy"}"#),
      entry("/nodes/n/desired/ingress/ns.a", #"{"routes":[1,2]}"#),
      entry("/nodes/n/desired/ingress/ns.b", #"{"routes":[]}"#),
      entry("/nodes/n/desired/ingress/ns.c", #"{"routes":[]}"#, at: 6),
      entry("/nodes/n/actual/ingress", #"{"revision":5,"faults":{"ns.b":[["BadPath","x"]]}}"#),
      entry("/nodes/n/desired/own/k", "v"),
    ]
    #expect(
      cells(.allNodes, entries) == [
        ["n", "heartbeat", "heartbeat", "none"], ["", "run (static pod)", "Running", "none"],
        ["a", "keep 8 bytes", "ready", "none"], ["b", "delete", "failed (busy)", "not deleted"],
        ["ns.a", "serve 2 routes", "served", "none"],
        ["ns.b", "serve 0 routes", "BadPath", "partly served"],
        ["ns.c", "serve 0 routes", "served", "desired is newer"],
        ["own/k", "v", "-", "no actual value"],
      ])
  }

  @Test(arguments: [("heartbeat", DiffRow.Kind.ingress), ("actual/proxy", .pod)])
  func `a node's status is stale if its writer's lease expired`(key: String, stale: DiffRow.Kind) {
    let entries = ["actual/pods/p", "desired/pods/q", "desired/ingress/i", "actual/ingress", key]
    let found = rows(.node("n"), entries.map { entry("/nodes/n/\($0)", "{}") })
    #expect(found.filter(\.isStale).map(\.kind) == [stale])
  }

  @Test(arguments: [false, true])
  func `control characters and private keys are not printed`(isJSON: Bool) {
    let name = #"{"metadata":{"name":"\u001b[2J\u009b\n"},"status":{"phase":"\u0007\u007f"}}"#
    let node = [
      entry("/nodes/\u{1B}/desired/pods/\u{1B}", name), entry("/nodes/\u{1B}/actual/pods/x", name),
      entry("/nodes/\u{1B}/desired/ingress/i", #"{"certificates":[{"key":"SECRET"}]}"#),
    ]
    let keys = [
      entry("/d/\u{1B}", "\u{1B}"), entry("/a/\r", String(repeating: "\u{9B}", count: 99)),
    ]
    for (target, entries) in [(.allNodes, node), (.node("\u{1B}"), node), (prefixes, keys)] {
      let text = output(target, entries, isJSON: isJSON)
      #expect(text.unicodeScalars.allSatisfy { $0 == "\n" || (0x20..<0x7F).contains($0.value) })
      #expect(text.contains("\\u001b") || text.contains("\\x1b"))
      #expect(!text.contains("SECRET"))
    }
  }

  @Test(arguments: 0..<UInt64(20))
  func `applying watch events produces the same rows as a full comparison`(seed: UInt64) {
    var random = PRNG(seed: seed)
    let target = seed % 2 == 0 ? prefixes : .allNodes
    let names = ["heartbeat", "desired/pods/p", "actual/pods/p", "desired/k", "actual/k"]
    let parents = seed % 2 == 0 ? ["/d/", "/a/"] : ["/nodes/n/", "/nodes/n-1/"]
    var state = DiffState(target)
    var stored: [Bytes: KeyValue] = [:]
    var shown: Set<DiffRow> = []
    for revision in 1...Int64(100) {
      let key = parents[Int(random.next() % 2)] + names[Int(random.next() % 5)]
      let value = random.next() % 3 == 0 ? nil : entry(key, "\(random.next() % 2)", at: revision)
      stored[Bytes(key)] = value
      for (row, previous) in state.apply([(Bytes(key), value)]) {
        if let previous { #expect(shown.remove(previous) != nil) }
        if row.difference != "removed" { shown.insert(row) }
      }
      #expect(shown == Set(rows(target, Array(stored.values))))
    }
  }
}

@Suite struct `Finding a store on the local host` {
  private func find(listening ports: [UInt16], hasFile: Bool = false, directory: String = "")
    throws -> LocalStoreFinder
  {
    let file = Bytes(#"{"endpoints":["https://127.0.0.1:7"]}"#)
    let host = LocalStoreFinder.HostEnvironment(
      environment: ["HOME": "/h", "KEELSON_DIR": directory], isRoot: false,
      readFile: { _ in hasFile ? file : nil }, isListening: { ports.contains($0) })
    return try LocalStoreFinder(on: host, timeout: .zero)
  }

  @Test func `port 2379 is used only if no Keelson store is configured or listening`() throws {
    let plain = try find(listening: [2379])
    #expect(plain.endpoints == ["127.0.0.1:2379"] && plain.notice != nil)
    let members = ["127.0.0.1:12379", "127.0.0.1:22379", "127.0.0.1:32379"]
    #expect(try find(listening: []).endpoints == members)
    #expect(try find(listening: [2379, 32_379]).endpoints == members)
    #expect(try find(listening: [2379], directory: "/chosen").endpoints == members)
  }

  @Test func `a configured store that is stopped does not cause a fallback to port 2379`() throws {
    let stopped = try find(listening: [2379], hasFile: true)
    #expect(stopped.endpoints == ["https://127.0.0.1:7"] && stopped.notice != nil)
    #expect(try find(listening: [2379, 7], hasFile: true).notice == nil)
  }
}
