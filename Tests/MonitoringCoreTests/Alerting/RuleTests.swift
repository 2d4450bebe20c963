import Base
import JSON
import MonitoringCore
import Testing

@Suite struct `A rule` {
  @Test func `an alert fires once it has been pending long enough, and honors keep_firing_for`()
    throws
  {
    let rig = try RulerRig(rules: "{alert: Busy, expr: load > 1, for: 3s, keep_firing_for: 4s}")
    try rig.advance(3, load: ["a": 2, "b": 2])
    #expect(try rig.values(of: "ALERTS{alertstate='pending'}") == [1, 1])
    try rig.advance(2, load: ["a": 2, "b": 0])
    #expect(try rig.values(of: "ALERTS") == [1])
    try rig.advance(3, load: ["a": 0])
    try rig.advance(1, load: ["a": 2])
    try rig.advance(10, load: ["a": 0])
    #expect(rig.postSummaries == ["4: a firing", "14: a resolved"])
    #expect(try rig.values(of: "ALERTS") == [])
  }

  @Test func `a rule sees the previous rule's output, and its series end when it is removed`()
    throws
  {
    let first = "{record: double, expr: load * 2, labels: {unit: x}}"
    let rig = try RulerRig(rules: first + ", {record: more, expr: double + 1}")
    try rig.advance(1, load: ["a": 1])
    try rig.advance(1, load: ["a": 5])
    #expect(try rig.values(of: "{unit='x'}") == [10, 11])
    try rig.apply(rules: first)
    #expect(try rig.values(of: "{unit='x'}") == [10])
    try rig.handle(.rules([]))
    #expect(try rig.values(of: "{unit='x'}") == [])
  }

  @Test(arguments: [
    ("{alert: A, expr: 'load >'}", "rules[0].expr: 1:7: parse error"),
    ("{alert: A, expr: 'load[1m]'}", "not a range vector"),
    ("{alert: A, expr: 1, for: soon}", "rules[0].for: \"soon\" is not a valid duration"),
    ("{alert: A, expr: 1, annotations: {a: '{{ $x }}'}}", "annotations.a: undefined variable"),
    ("{alert: A, expr: 1, labels: {a-b: c}}", "not a valid label name"),
    ("{record: a-b, expr: 1}", "not a valid metric name"), ("{expr: 1}", "exactly one of"),
    ("{record: a, expr: load, labels: {host: same}}", "same labelset"),
  ])
  func `an invalid rule is reported once and does not block other rules`(
    rule: String, message: String
  ) throws {
    let rig = try RulerRig(rules: rule + ", {alert: Busy, expr: load > 1}")
    try rig.advance(5, load: ["a": 2, "b": 0])
    #expect(rig.reportedErrors.map { $0.contains(message) } == [true], "\(rig.reportedErrors)")
    #expect(rig.postSummaries == ["1: a firing"])
    let rules = rig.ruler.rulesResponse(type: nil)["groups"]?[0]?["rules"]?.array
    #expect(rules?.map { $0["health"]?.string } == ["err", "ok"])
  }

  @Test func `a rule keeps its alerts across edits and resolves them when it is removed`() throws {
    let rig = try RulerRig()
    for rules in ["{alert: Busy, expr: 'load >'}", "{alert: Busy, expr: load > 0}", ""] {
      try rig.advance(2, load: ["a": 2])
      try rig.apply(rules: rules)
    }
    #expect(rig.postSummaries == ["1: a firing", "6: a resolved"])
  }

  @Test func `random templates do not crash the evaluation`() throws {
    let parts = """
      {{ {{ {{- }} }} -}} }}{{end}} }}{{else}} if with range $labels $value $a $ . .Labels.host := = \
      , | ( ) ).Value "%5.2f%" "load" 1 -1e300 printf query first index humanizeDuration and /* */ "
      """.split(separator: " ")
    var random = PRNG(seed: 1)
    var accepted = 0
    for _ in 0..<2000 {
      let message = (0...random.randomBelow(5)).map { (_: Int) in
        parts[random.randomBelow(parts.count)]
      }
      let template = "{{ \(message.joined(separator: " ")) }}"
      let rig = try RulerRig(rules: "{alert: A, expr: 1, annotations: {a: '\(template)'}}")
      #expect(rig.posts.count + rig.reportedErrors.count == 1, "\(template)")
      accepted += rig.posts.count
    }
    #expect(accepted > 200)
  }

  @Test func `an alert fires even if its template exceeds the limits`() throws {
    let doubling = "{{ $a := `x` }}" + String(repeating: "{{ $a = print $a $a }}", count: 60)
    let rig = try RulerRig(rules: "{alert: A, expr: 1, annotations: {a: '\(doubling)'}}")
    #expect(
      rig.posts.first?.body["commonAnnotations"]?["a"]?.string?.contains("65536 bytes") == true)
  }
}
