import MonitoringCore
import Testing

@Suite struct `A mistake in a configuration` {
  private func receivers(route: String) -> String {
    """
    route: {\(route)}
    receivers: [{name: nobody}, {name: team, webhookConfigs: [{url: "http://team"}]}]
    """
  }

  @Test(arguments: ["match: {host: a}", "match_re: {host: a|c}"])
  func `is not seen in the older ways to match`(condition: String) throws {
    let route = "receiver: nobody, routes: [{receiver: team, \(condition)}]"
    let rig = try RulerRig(receivers: receivers(route: route))
    try rig.advance(1, load: ["a": 2, "b": 2])
    #expect(rig.postSummaries == ["1: a firing"] && rig.reportedErrors == [])
  }

  @Test(arguments: [
    "matcher: []", "matchers: {host: b}", "matchers: [host=b]", "match: [b]", "match_re: {a: '['}",
  ])
  func `costs only the route that it is in`(condition: String) throws {
    let route = "receiver: team, routes: [{receiver: nobody, \(condition)}]"
    let rig = try RulerRig(receivers: receivers(route: route))
    try rig.advance(1, load: ["a": 2])
    #expect(rig.postSummaries == ["1: a firing"])
    #expect(rig.reportedErrors.map { $0.hasSuffix("spec.route.routes[0] is ignored.") } == [true])
  }

  @Test(arguments: [("group_by: [a]", "is ignored"), ("repeatInterval: soon", "default is used")])
  func `costs only a field that chooses no alerts`(field: String, consequence: String) throws {
    let rig = try RulerRig(receivers: receivers(route: "receiver: team, " + field))
    try rig.advance(1, load: ["a": 2])
    #expect(rig.postSummaries == ["1: a firing"])
    #expect(rig.reportedErrors.map { $0.contains(consequence) } == [true])
  }

  @Test func `at the top says that nobody is notified, and resolves nothing`() throws {
    let rig = try RulerRig()
    try rig.advance(1, load: ["a": 2])
    for name in ["taem", "team"] {
      try rig.handle(.configurations([try RulerRig.object(receivers(route: "receiver: " + name))]))
    }
    #expect(rig.postSummaries == ["1: a firing"])
    #expect(rig.reportedErrors.map { $0.hasSuffix("sends no notifications.") } == [true])
  }

  @Test func `of a group's interval resolves nothing`() throws {
    let rig = try RulerRig()
    try rig.advance(1, load: ["a": 2])
    let edited = "groups: [{name: a, interval: 1 min, rules: [{alert: Busy, expr: load > 1}]}]"
    try rig.handle(.rules([try RulerRig.object(edited)]))
    #expect(rig.postSummaries == ["1: a firing"] && rig.reportedErrors.count == 1)
  }

  @Test(arguments: ["{alert: A, expr: '('}", "{alert: A, expr: none, four: 5m}"])
  func `that is made many times brings only some Events`(rule: String) throws {
    let rig = try RulerRig(rules: Array(repeating: rule, count: 50).joined(separator: ","))
    #expect(rig.reportedErrors.count == 20)
  }

  @Test func `that would fill the memory with annotations fails its rule`() throws {
    let text = String(repeating: "x", count: 60_000)
    let rig = try RulerRig(rules: "{alert: A, expr: load, annotations: {a: \(text)}}")
    try rig.advance(1, load: Dictionary(uniqueKeysWithValues: (0..<1200).map { ("\($0)", 1.0) }))
    #expect(rig.reportedErrors.map { $0.contains("exceed 64 MiB") } == [true])
  }
}
